package io.scrimplb.proxy.partners;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Lets HTTP/1.1 clients use another version of HTTP with a proxy, so that tests that are written for one version also run for the other. */
public interface Gateway extends AutoCloseable {
    /** Where the clients connect. */
    AcceptingSocket accepting();

    /** Whether this many clients have come, and their connections to the proxy are closed again. */
    default boolean hasFinished(int clients) {
        return accepting().accepted() >= clients && accepting().open() == 0;
    }

    default InetSocketAddress address() {
        return accepting().address();
    }

    @Override
    default void close() {
        accepting().close();
    }

    /** The fields of a request that HTTP/2 and HTTP/3 allow, with names in lower case. */
    static List<MessageHead.Field> endToEnd(MessageHead head) {
        Set<String> hopByHop =
                Set.of("connection", "keep-alive", "transfer-encoding", "upgrade", "proxy-connection", "host", "te");
        List<MessageHead.Field> fields = new ArrayList<>();
        if (head.lists("TE", "trailers")) {
            fields.add(new MessageHead.Field("te", "trailers"));
        }
        for (MessageHead.Field field : head.fields()) {
            String name = field.name().toLowerCase(Locale.ROOT);
            if (!hopByHop.contains(name)) {
                fields.add(new MessageHead.Field(name, field.value()));
            }
        }
        return fields;
    }
}
