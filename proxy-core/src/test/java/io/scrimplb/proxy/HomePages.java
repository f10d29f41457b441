package io.scrimplb.proxy;

/** Tells a test whether a proxy still waits for a home page, so that its virtual clock does not outrun the answer. */
public final class HomePages {
    private HomePages() {}

    public static boolean areAwaitedBy(ProxyEngine proxy) {
        return proxy.snapshot().upstreams().values().stream()
                .anyMatch(upstream -> upstream.responsiveness().awaitsHomePage());
    }
}
