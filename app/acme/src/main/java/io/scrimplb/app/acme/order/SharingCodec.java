package io.scrimplb.app.acme.order;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.seed.io.IpLiteral;
import io.scrimplb.seed.io.JsonBinding;
import java.net.InetAddress;

/** Converts {@link SharingMessage messages} to JSON and back. Thread-safe. */
final class SharingCodec {
    private static final JsonBinding BINDING = JsonBinding.STANDARD
            .with(InetAddress.class, String.class, InetAddress::getHostAddress, SharingCodec::parseAddress)
            .with(OrderLedger.Part.class, JsonNode.class, OrderLedger.Part::toJson, OrderLedger.Part::fromJson);

    private record Envelope(String authority, SharingMessage message) {
        SharingMessage messageFor(String ownAuthority) {
            return authority.equals(ownAuthority) ? message : new SharingMessage.OtherAuthority();
        }
    }

    private SharingCodec() {}

    /** @param authority name of the authority; load balancers that use another one do not share certificates */
    static Codec<SharingMessage> of(String authority) {
        return Codec.json(
                message -> BINDING.toTree(new Envelope(authority, message)),
                json -> BINDING.fromTree(json, Envelope.class).messageFor(authority));
    }

    /** Accepts only an IP address, because a name would cause a DNS query. The sender's interface after a '%' means nothing here. */
    private static InetAddress parseAddress(String text) {
        return IpLiteral.parse(text.replaceFirst("%.*", "")).orElseThrow();
    }
}
