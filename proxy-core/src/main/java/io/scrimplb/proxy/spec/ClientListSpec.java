package io.scrimplb.proxy.spec;

import java.util.ArrayList;
import java.util.List;

/**
 * A filter that admits or rejects clients by their address. Besides networks, it may name external lists: files, written
 * as {@code file:PATH}, and host names. The proxy loads neither of them; see {@code AllowFilter.Bound}.
 */
public sealed interface ClientListSpec extends AccessSpec permits AllowSpec, DenySpec {
    String FILE_PREFIX = "file:";

    /** Returns the entries: CIDR ranges, single addresses and external lists. */
    List<String> networks();

    /** Returns the files and host names in a filter of any kind, whether or not it has a condition. */
    static List<String> externalLists(FilterSpec filter) {
        if (!(filter.unconditional() instanceof ClientListSpec list)) {
            return List.of();
        }
        return list.networks().stream().filter(ClientListSpec::isExternal).toList();
    }

    /** Returns the paths of the files that the filters name. */
    static List<String> files(List<FilterSpec> filters) {
        List<String> paths = new ArrayList<>();
        for (FilterSpec filter : filters) {
            for (String entry : externalLists(filter)) {
                if (entry.startsWith(FILE_PREFIX)) {
                    paths.add(entry.substring(FILE_PREFIX.length()));
                }
            }
        }
        return paths;
    }

    /** Returns whether an entry is a file or a host name. Unlike an address, a host name has a dot and ends in a letter. */
    static boolean isExternal(String entry) {
        return entry.startsWith(FILE_PREFIX)
                || (entry.contains(".")
                        && !entry.contains("/")
                        && Character.isLetter(entry.charAt(entry.length() - 1)));
    }
}
