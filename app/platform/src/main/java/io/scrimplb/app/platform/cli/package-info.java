/** Shared support for CLI commands: command definitions, flags, tables, and the connection to a running process. */
@NullMarked
package io.scrimplb.app.platform.cli;

import org.jspecify.annotations.NullMarked;
