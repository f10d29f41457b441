package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;

/**
 * A marker in the filter list of an application that sets {@code plain-http}. The registry converts the marker into
 * routes and never passes it to the proxy.
 *
 * <p>The setting is stored as a filter because filters stay in effect while an application has no endpoints. Otherwise
 * HTTP requests would be redirected to HTTPS during an outage, and browsers would cache that redirect.
 */
public enum PlainHttp implements FilterSpec {
    WANTED
}
