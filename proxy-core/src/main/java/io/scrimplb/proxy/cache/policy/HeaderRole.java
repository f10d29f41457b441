package io.scrimplb.proxy.cache.policy;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.spec.LocalContent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** What a request header that reaches the application means for the cache. */
enum HeaderRole {
    /** Browsers send the header with many values. An application that depends on it has to say so in {@code Vary}. */
    ORDINARY,

    /** Many applications depend on the header without saying so. It is a part of the key. */
    KEYED,

    /** The header asks for a part of the response, or for none if the client's copy is current. */
    CONDITION,

    COOKIE,

    /** The header may be a credential, or change the response in any way. It is a part of the key. */
    UNKNOWN;

    private static final List<String> ORDINARY_PREFIXES = List.of("sec-fetch-", "sec-ch-");
    private static final List<String> PAGE_AND_ASSET_TYPES = List.of(
            "text/html",
            "application/xhtml+xml",
            "application/xml",
            "image/",
            "*/*",
            "text/css",
            "video/",
            "application/signed-exchange");

    private static final Map<HeaderRole, List<String>> NAMES = Map.of(
            ORDINARY,
            List.of(
                    "accept-encoding",
                    "accept-language",
                    "accept-charset",
                    "referer",
                    "priority",
                    "cache-control",
                    "pragma",
                    "upgrade-insecure-requests",
                    "dnt",
                    "sec-gpc",
                    "sec-purpose",
                    "sec-speculation-tags",
                    "purpose",
                    "save-data",
                    "alt-used",
                    "from",
                    "device-memory",
                    "dpr",
                    "viewport-width",
                    "downlink",
                    "ect",
                    "rtt"),
            KEYED,
            List.of(
                    "origin",
                    "available-dictionary",
                    "service-worker",
                    LocalContent.FILE_HEADER.toLowerCase(Locale.ROOT)),
            CONDITION,
            List.of("range", "if-range", "if-none-match", "if-modified-since", "if-match", "if-unmodified-since"),
            COOKIE,
            List.of("cookie"));

    /** What Cloudflare and other proxies add to every request. From anybody else, these headers are unknown. */
    private static final Map<HeaderRole, List<String>> NAMES_OF_PROXIES = Map.of(
            ORDINARY,
            List.of(
                    "cf-ray",
                    "cf-warp-tag-id",
                    ScriptContext.HEADER.toLowerCase(Locale.ROOT),
                    ClientChain.HEADER.toLowerCase(Locale.ROOT)),
            KEYED,
            List.of("via", "cf-visitor", "cf-ipcountry"));

    private record Name(String text, HeaderRole role, boolean needsTrust) {}

    /** The known names, indexed by length. */
    private static final Name[][] BY_LENGTH = indexNames();

    private static Name[][] indexNames() {
        List<Name> all = new ArrayList<>();
        NAMES.forEach((role, names) -> names.forEach(name -> all.add(new Name(name, role, false))));
        NAMES_OF_PROXIES.forEach((role, names) -> names.forEach(name -> all.add(new Name(name, role, true))));
        int longest = all.stream().mapToInt(name -> name.text.length()).max().orElseThrow();
        Name[][] index = new Name[longest + 1][];
        Arrays.setAll(
                index,
                length -> all.stream()
                        .filter(name -> name.text.length() == length)
                        .toArray(Name[]::new));
        return index;
    }

    /** Classifies the header name in a range of bytes. */
    static HeaderRole of(byte[] bytes, int start, int end, boolean trusted) {
        if (end - start < BY_LENGTH.length) {
            for (Name name : BY_LENGTH[end - start]) {
                if ((trusted || !name.needsTrust) && HeaderField.is(bytes, start, name.text)) {
                    return name.role;
                }
            }
        }
        return startsWithAny(bytes, start, end, ORDINARY_PREFIXES) ? ORDINARY : UNKNOWN;
    }

    /**
     * Classifies a value of {@code Accept}. Many applications serve other formats at the URL of a page without sending {@code
     * Vary}, so only the types that browsers list for pages and their assets share a key.
     */
    static HeaderRole ofAccept(byte[] bytes, int start, int end) {
        for (int at = start; at < end; at++) {
            if (!startsWithAny(bytes, at, end, PAGE_AND_ASSET_TYPES)) {
                return KEYED;
            }
            while (at < end && bytes[at] != ',') {
                at++;
            }
            while (at + 1 < end && Ascii.isBlank(bytes[at + 1])) {
                at++;
            }
        }
        return ORDINARY;
    }

    private static boolean startsWithAny(byte[] bytes, int start, int end, List<String> prefixes) {
        for (int i = 0; i < prefixes.size(); i++) {
            if (Ascii.startsWith(bytes, start, end, prefixes.get(i))) {
                return true;
            }
        }
        return false;
    }
}
