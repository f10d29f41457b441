package io.scrimplb.app.fleet.dns;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DNSInput;
import org.xbill.DNS.DNSOutput;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.WireParseException;

/**
 * The EDNS Client Subnet option (RFC 7871), in which a resolver names the network of its client. The sender can put any
 * network there, so the option must never be used for limits or access control.
 *
 * <p>dnsjava's class for this option is unsuitable, because it rejects IPv4-mapped addresses and the address family 0,
 * which {@code dig +subnet=0} sends.
 */
final class ClientSubnet {
    private final int family;
    private final int addressBytes;
    private final int sourceBits;
    private final byte[] prefix;

    private ClientSubnet(DNSInput option) throws WireParseException {
        family = option.readU16();
        addressBytes = switch (family) {
            case 0 -> 0;
            case 1 -> 4;
            case 2 -> 16;
            default -> throw new WireParseException("unknown address family");
        };
        sourceBits = option.readU8();
        int scopeBits = option.readU8();
        prefix = option.readByteArray();
        int paddingBits = prefix.length * Byte.SIZE - sourceBits;
        if (scopeBits != 0 || prefix.length > addressBytes || paddingBits < 0 || paddingBits >= Byte.SIZE) {
            throw new WireParseException("invalid prefix length");
        }
        if (paddingBits > 0 && Integer.numberOfTrailingZeros(prefix[prefix.length - 1]) < paddingBits) {
            throw new WireParseException("bits are set after the prefix");
        }
    }

    /**
     * Returns the client subnet among the options of an OPT record, or null if there is none.
     *
     * @throws WireParseException if an option is incomplete, or if the client subnet is invalid or repeated
     */
    static @Nullable ClientSubnet find(DNSInput options) throws WireParseException {
        ClientSubnet found = null;
        while (options.remaining() > 0) {
            int code = options.readU16();
            byte[] data = options.readByteArray(options.readU16());
            if (code == EDNSOption.Code.CLIENT_SUBNET) {
                if (found != null) {
                    throw new WireParseException("more than one client subnet");
                }
                found = new ClientSubnet(new DNSInput(data));
            }
        }
        return found;
    }

    /** Returns whether the client has chosen not to reveal its network. */
    boolean isWithheld() {
        return sourceBits == 0;
    }

    /** Returns the first address of the network. */
    byte[] address() {
        return Arrays.copyOf(prefix, addressBytes);
    }

    /** Returns the option for a response that is valid for all clients that share the first {@code scopeBits} bits. */
    EDNSOption toResponse(int scopeBits) {
        DNSOutput data = new DNSOutput();
        data.writeU16(family);
        data.writeU8(sourceBits);
        data.writeU8(isWithheld() ? 0 : scopeBits);
        data.writeByteArray(prefix);
        return new GenericEDNSOption(EDNSOption.Code.CLIENT_SUBNET, data.toByteArray());
    }
}
