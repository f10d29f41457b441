/**
 * Basic services for all parts of the process, such as background tasks ({@link io.scrimplb.app.core.process.Worker})
 * and reporting problems to the operator ({@link io.scrimplb.app.core.process.Problems}).
 */
@NullMarked
package io.scrimplb.app.core.process;

import org.jspecify.annotations.NullMarked;
