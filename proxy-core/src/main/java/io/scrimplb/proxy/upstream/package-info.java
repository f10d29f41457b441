/**
 * The data plane's view of applications, including endpoint selection, retries, request queues and connection pools.
 */
@NullMarked
package io.scrimplb.proxy.upstream;

import org.jspecify.annotations.NullMarked;
