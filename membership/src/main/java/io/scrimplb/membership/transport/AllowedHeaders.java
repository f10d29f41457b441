package io.scrimplb.membership.transport;

import java.io.DataInput;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jgroups.Header;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FailureDetection.HeartbeatHeader;
import org.jgroups.protocols.FragHeader;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.UnicastHeader3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.NakAckHeader2;
import org.jgroups.protocols.pbcast.STABLE;

/**
 * Reads JGroups message headers, accepting only those of the protocols that we use. Stateless.
 *
 * <p>The sender chooses each header's class, and some JGroups classes are dangerous. AuthHeader instantiates any class
 * that the sender names. EncryptHeader allocates as much memory as the sender asks for.
 */
final class AllowedHeaders {
    /** Maximum number of headers per message. Our messages have three. */
    private static final int MAX_HEADERS = 8;

    private static final Map<Short, Supplier<? extends Header>> BY_PROTOCOL = new HashMap<>();

    static {
        allow(TCPPING.class, PingHeader::new);
        allow(MERGE3.class, MERGE3.MergeHeader::new);
        allow(FD_ALL3.class, HeartbeatHeader::new);
        allow(VERIFY_SUSPECT2.class, VERIFY_SUSPECT2.VerifyHeader::new);
        allow(NAKACK2.class, NakAckHeader2::new);
        allow(UNICAST3.class, UnicastHeader3::new);
        allow(STABLE.class, STABLE.StableHeader::new);
        allow(GMS.class, GMS.GmsHeader::new);
        allow(FRAG2.class, FragHeader::new);
    }

    private AllowedHeaders() {}

    private static void allow(Class<?> protocol, Supplier<? extends Header> header) {
        BY_PROTOCOL.put(ClassConfigurator.getProtocolId(protocol), header);
    }

    static Header[] read(DataInput in) throws IOException, ClassNotFoundException {
        int count = in.readShort();
        if (count < 0 || count > MAX_HEADERS) {
            throw new IOException("invalid header count " + count);
        }
        // JGroups expects an empty slot at the end of the array.
        Header[] headers = new Header[count + 1];
        for (int i = 0; i < count; i++) {
            short protocol = in.readShort();
            Supplier<? extends Header> known = BY_PROTOCOL.get(protocol);
            if (known == null) {
                throw new IOException("a header of protocol " + protocol + " is not accepted");
            }
            Header header = known.get();
            if (in.readShort() != header.getMagicId()) {
                throw new IOException("the header type does not match its protocol");
            }
            for (int before = 0; before < i; before++) {
                if (headers[before].getProtId() == protocol) {
                    throw new IOException("duplicate protocol header");
                }
            }
            header.readFrom(in);
            headers[i] = header.setProtId(protocol);
        }
        return headers;
    }
}
