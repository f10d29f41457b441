package io.scrimplb.app.platform.process.disk;

import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.RequestInfo;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** A call from a given client, whose tasks run immediately and whose timers never fire. */
public final class StubCall {
    private final List<Runnable> cleanups = new ArrayList<>();
    private final LoopCall call;

    public StubCall(String client) throws IOException {
        this(client, Runnable::run);
    }

    /** Creates a call whose tasks are passed to {@code loop} instead. */
    public StubCall(String client, Executor loop) throws IOException {
        var request = new RequestInfo("GET", "site.test", "/", "/", List.of(), InetAddress.getByName(client), false);
        call = (LoopCall) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {LoopCall.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "request" -> request;
                    case "eventLoop" -> new EmbeddedChannel().eventLoop();
                    case "isClosed" -> false;
                    case "onClose" -> cleanups.add((Runnable) arguments[0]);
                    case "execute" -> {
                        loop.execute((Runnable) arguments[0]);
                        yield null;
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    public LoopCall call() {
        return call;
    }

    public void close() {
        cleanups.forEach(Runnable::run);
    }
}
