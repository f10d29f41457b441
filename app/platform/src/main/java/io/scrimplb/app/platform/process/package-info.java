/**
 * Basic services for all parts of the process, such as background tasks ({@link io.scrimplb.app.platform.process.Worker})
 * and reporting problems to the operator ({@link io.scrimplb.app.platform.process.Problems}).
 */
@NullMarked
package io.scrimplb.app.platform.process;

import org.jspecify.annotations.NullMarked;
