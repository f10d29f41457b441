/** The commands for bans, password hashes and the link to the console. */
@NullMarked
package io.scrimplb.app.access.cli;

import org.jspecify.annotations.NullMarked;
