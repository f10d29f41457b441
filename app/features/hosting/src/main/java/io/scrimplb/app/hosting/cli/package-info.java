/** The commands that add, deploy, drain, promote and roll back applications. */
@NullMarked
package io.scrimplb.app.hosting.cli;

import org.jspecify.annotations.NullMarked;
