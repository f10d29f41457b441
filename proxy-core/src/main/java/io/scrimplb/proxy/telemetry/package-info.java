/** The counters and access records that the proxy produces. The {@code app} module turns them into metrics and logs. */
@NullMarked
package io.scrimplb.proxy.telemetry;

import org.jspecify.annotations.NullMarked;
