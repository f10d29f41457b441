package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;

/**
 * The {@code plain-http} setting, which turns off the redirect to HTTPS.
 *
 * <p>The setting is stored as a filter because filters stay in effect while an application is down. Otherwise, an
 * outage could turn the redirect back on, and browsers could cache it.
 */
public enum PlainHttp implements FilterSpec {
    WANTED
}
