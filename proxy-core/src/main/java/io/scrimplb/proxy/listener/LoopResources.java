package io.scrimplb.proxy.listener;

import io.scrimplb.proxy.exchange.CacheGate;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ResponderStream;
import io.scrimplb.proxy.h1.H1Resources;
import io.scrimplb.proxy.h2.H2ClientConnection;
import io.scrimplb.proxy.h2.H2Resources;
import io.scrimplb.proxy.h2.H2cEndpointConnections;
import io.scrimplb.proxy.h2.TlsEndpointConnections;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;

/** The objects shared by all client connections on one event loop. */
record LoopResources(EventLoops loops, Loop loop, ProxyContext context, H1Resources h1, H2Resources h2) {
    /** Must be called on the event loop. */
    static LoopResources create(EventLoops loops, Loop loop, ProxyContext context) {
        Exchange.Pool exchanges = new Exchange.Pool(loop, context);
        H2Resources h2 = new H2Resources(exchanges, loops.loops().size());
        H1Resources h1 = new H1Resources(loops, exchanges, listener -> H2ClientConnection.priorKnowledge(h2, listener));
        exchanges.setConnector(EndpointProtocol.HTTP, h1);
        exchanges.setConnector(EndpointProtocol.HTTPS, new TlsEndpointConnections(loops, h1, h2));
        exchanges.setConnector(EndpointProtocol.H2C, new H2cEndpointConnections(loops, h2));
        exchanges.setCache(new CacheGate(exchanges));
        exchanges.setResponders(exchange -> new ResponderStream(exchanges.resources(), loops.api(), exchange));
        return new LoopResources(loops, loop, context, h1, h2);
    }
}
