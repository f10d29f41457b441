/** The commands, logs, metrics and problems with which an operator runs a cluster. */
@NullMarked
package io.scrimplb.app.it.operations;

import org.jspecify.annotations.NullMarked;
