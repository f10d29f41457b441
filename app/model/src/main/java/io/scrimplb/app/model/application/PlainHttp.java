package io.scrimplb.app.model.application;

import io.scrimplb.proxy.spec.FilterSpec;

/**
 * Stands among the filters of an application that sets {@code plain-http}, so that it still holds while the application has no endpoint:
 * browsers would remember a redirect. The registry turns it into routes. The proxy never gets it.
 */
public enum PlainHttp implements FilterSpec {
    WANTED
}
