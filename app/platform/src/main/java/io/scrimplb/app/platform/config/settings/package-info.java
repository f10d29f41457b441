/**
 * How an application's traffic is handled: filters, balancing, timeouts, roll-outs and error pages. {@link
 * ApplicationDefaults} combines an application's own settings with the operator's defaults and overrides.
 */
@NullMarked
package io.scrimplb.app.platform.config.settings;

import org.jspecify.annotations.NullMarked;
