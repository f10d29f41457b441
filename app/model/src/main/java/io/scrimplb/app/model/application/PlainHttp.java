package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;

/**
 * Represents the {@code plain-http} setting, which serves HTTP requests instead of redirecting them to HTTPS. It is
 * only a marker in the application's filter list: the registry converts it into routes and never passes it to the
 * proxy.
 *
 * <p>The setting is stored among the filters because they are remembered while an application has no endpoints. If it
 * were lost during an outage, browsers would get the redirect and cache it.
 */
public enum PlainHttp implements FilterSpec {
    WANTED
}
