package io.scrimplb.membership.transport;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Converts control messages to and from JSON. Unknown message types are rejected. Unknown fields are ignored, so that
 * different releases can share a cluster. Stateless and thread-safe.
 */
final class ControlCodec {
    /** Name of this protocol in ALPN. */
    static final String APPLICATION_PROTOCOL = "scrimp-cluster";
    /** Maximum size of a control frame. */
    static final int MAX_BYTES = 8 * 1024;
    /** Maximum length of a cluster name. */
    static final int CLUSTER_CHARS = 256;

    /**
     * The JGroups release whose message format we use. It stays the same when the library is upgraded, because members
     * of commit 63cac9226 refuse any other value.
     */
    private static final String MESSAGE_FORMAT = "5.5";

    private static final int MAX_CHAIN = 2;
    private static final int DEPTH = 4;
    private static final int STRING_CHARS = 6 * 1024;
    private static final int FIELD_NAME_CHARS = 64;
    private static final int NUMBER_CHARS = 24;
    static final int DETAIL_CHARS = 300;
    private static final int REASON_CHARS = 256;

    private static final ObjectReader JSON = Json.reader(StreamReadConstraints.builder()
            .maxDocumentLength(MAX_BYTES)
            .maxNestingDepth(DEPTH)
            .maxStringLength(STRING_CHARS)
            .maxNameLength(FIELD_NAME_CHARS)
            .maxNumberLength(NUMBER_CHARS));

    private ControlCodec() {}

    static byte[] encode(ControlMessage message) {
        String text = message instanceof ControlMessage.Hello hello
                ? Json.text(HelloJson.of(hello))
                : Json.text(message, ControlMessage.class);
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static ControlMessage decode(byte[] bytes, int offset, int length) throws BadFrameException {
        if (length > MAX_BYTES) {
            throw new BadFrameException("the control frame is too large (" + length + " bytes)");
        }
        JsonNode json;
        try {
            json = JSON.readTree(bytes, offset, length);
        } catch (IOException e) {
            throw new BadFrameException("the control frame is not JSON");
        }
        if (json == null || !json.isObject()) {
            throw new BadFrameException("the control frame is not an object");
        }
        try {
            return check(
                    switch (json.path("type").asText()) {
                        case "refused" -> Json.read(json, Refusal.class).toMessage();
                        case "hello" -> Json.read(json, HelloJson.class).toMessage();
                        default -> Json.read(json, ControlMessage.class);
                    });
        } catch (IllegalArgumentException e) {
            throw new BadFrameException("malformed control frame (" + e.getMessage() + ")");
        }
    }

    private static ControlMessage check(ControlMessage message) throws BadFrameException {
        if (message instanceof ControlMessage.Hello hello && hello.cluster().length() > CLUSTER_CHARS) {
            throw new BadFrameException("the cluster name is too long");
        }
        if (message instanceof ControlMessage.Certificates certificates
                && certificates.chain().size() > MAX_CHAIN) {
            throw new BadFrameException("malformed list of certificates");
        }
        return message;
    }

    /** The wire form of a refusal. A newer member may send reasons that this version does not know. */
    private record Refusal(
            String reason, @JsonInclude(NON_DEFAULT) String detail) {
        Refusal {
            if (reason.length() > REASON_CHARS) {
                throw new IllegalArgumentException("the reason is too long");
            }
        }

        ControlMessage toMessage() {
            Optional<RefusalReason> known = RefusalReason.of(reason);
            return new ControlMessage.Refused(
                    known.orElse(RefusalReason.NOT_GRANTED),
                    UntrustedText.excerpt(known.isPresent() ? detail : reason, DETAIL_CHARS));
        }
    }

    /**
     * A connection's opening message. This JSON format must never change,
     * because members read it before they have agreed on a version.
     */
    private record HelloJson(
            String type, List<Integer> versions, String stream, String cluster, ControlMessage.Self member) {
        static HelloJson of(ControlMessage.Hello hello) {
            ProtocolVersions supported = hello.versions();
            return new HelloJson(
                    "hello",
                    List.of(supported.least(), supported.greatest()),
                    MESSAGE_FORMAT,
                    hello.cluster(),
                    hello.self());
        }

        ControlMessage toMessage() {
            if (versions.size() != 2) {
                throw new IllegalArgumentException("malformed versions");
            }
            return new ControlMessage.Hello(new ProtocolVersions(versions.get(0), versions.get(1)), cluster, member);
        }
    }
}
