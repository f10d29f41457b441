package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.spec.ClientListSpec;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Parses the entries of {@code trusted-proxies}, {@code allow} and similar keys. An entry is a network or the name of a
 * preset list of networks.
 */
public final class ProxyNetworks {
    /** Cloudflare's source addresses as of November 2026. The list was taken from mirrors of www.cloudflare.com/ips. */
    private static final String CLOUDFLARE = """
            103.21.244.0/22 103.22.200.0/22 103.31.4.0/22 104.16.0.0/13 104.24.0.0/14 108.162.192.0/18 131.0.72.0/22
            141.101.64.0/18 162.158.0.0/15 172.64.0.0/13 173.245.48.0/20 188.114.96.0/20 190.93.240.0/20
            197.234.240.0/22 198.41.128.0/17
            2400:cb00::/32 2405:8100::/32 2405:b500::/32 2606:4700::/32 2803:f800::/32 2a06:98c0::/29 2c0f:f248::/32
            """;

    /**
     * The RFC 1918, RFC 4193 and loopback ranges. 100.64.0.0/10 and link-local addresses are excluded, because a
     * hosting provider's other customers may use them.
     */
    private static final String PRIVATE = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 127.0.0.0/8 fc00::/7 ::1";

    public static final ScalarType<List<AddressRange>> TYPE =
            new ScalarType<>("network or preset", ProxyNetworks::parse);

    /** The type of {@code allow} and {@code deny}. Each element yields entries of a {@link ClientListSpec}. */
    public static final ListType<List<String>> CLIENTS = clients(true);

    /** Like {@link #CLIENTS}, for authors who have no right to read the load balancer's files. */
    static final ListType<List<String>> CLIENTS_WITHOUT_FILES = clients(false);

    private ProxyNetworks() {}

    private static ListType<List<String>> clients(boolean mayNameFiles) {
        return new ListType<>("networks", new ScalarType<>("network or preset", text -> {
            if (text.startsWith(ClientListSpec.FILE_PREFIX)) {
                if (!mayNameFiles) {
                    throw new BadValueException(
                            "cannot name a file in a label or through the API; set this filter in the"
                                    + " configuration file or in an application file");
                }
                return List.of(listFile(text));
            }
            if (looksLikeHostName(text)) {
                return List.of(NetworkTypes.EXACT_DOMAIN.parse(text));
            }
            try {
                return texts(List.of(parse(text)));
            } catch (BadValueException notANetwork) {
                throw new BadValueException("must be a network such as 10.0.0.0/8 or fd00::/8, a host name such as"
                        + " home.example.com, file:PATH, or the preset 'cloudflare' or 'private', not "
                        + QuotedText.quote(text));
            }
        }));
    }

    /**
     * Returns whether the text ends in a top-level domain and does not resemble an IPv4 address. Mistakes such as {@code
     * 10.0.0.256}, {@code 10.0.0.xx} and {@code privat} must be reported instead of being looked up.
     */
    private static boolean looksLikeHostName(String text) {
        return text.matches("(?i)[^/:]+\\.(\\p{L}{2,}|xn--[a-z0-9-]*[a-z])\\.?")
                && !text.matches("[0-9]+\\.[0-9]+(\\.[^.]*){1,2}|[0-9.xX]+");
    }

    private static String listFile(String entry) throws BadValueException {
        try {
            Path file = PathText.parse(entry.substring(ClientListSpec.FILE_PREFIX.length()));
            if (file.isAbsolute()) {
                return ClientListSpec.FILE_PREFIX + PathText.of(file.normalize());
            }
        } catch (InvalidPathException invalid) {
            // The message below also covers this case.
        }
        throw new BadValueException(
                "must have an absolute path, such as file:/srv/lists/blocked.txt, not " + QuotedText.quote(entry));
    }

    /**
     * Returns the distinct networks of all entries in CIDR notation. An entry such as {@code cloudflare} stands for
     * many networks, so keeping duplicates could make the list long and slow to match.
     */
    static List<String> texts(List<List<AddressRange>> entries) {
        return entries.stream()
                .flatMap(List::stream)
                .map(AddressRange::toString)
                .distinct()
                .toList();
    }

    private static List<AddressRange> parse(String text) throws BadValueException {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "cloudflare" -> networks(CLOUDFLARE);
            case "private" -> networks(PRIVATE);
            default ->
                List.of(NetworkTypes.network(text)
                        .orElseThrow(() ->
                                new BadValueException("must be a network such as 10.0.0.0/8 or fd00::/8, or the preset"
                                        + " 'cloudflare' or 'private', not "
                                        + QuotedText.quote(text))));
        };
    }

    private static List<AddressRange> networks(String preset) {
        return Stream.of(preset.strip().split("\\s+"))
                .map(network -> NetworkTypes.network(network).orElseThrow())
                .toList();
    }
}
