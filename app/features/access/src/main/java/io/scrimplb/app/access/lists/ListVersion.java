package io.scrimplb.app.access.lists;

import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a list's file said at one time, on this load balancer or on another. Immutable.
 *
 * @param stampMillis orders the versions. Only a load balancer that has or had the file sets it, and a copy keeps it
 * @param owner the name of the load balancer that had the file; empty if it is on this machine
 * @param good the last good contents
 * @param listed the networks that the file has now; empty if it is gone or cannot be read
 */
record ListVersion(long stampMillis, Optional<String> owner, Networks good, Optional<Networks> listed) {

    /** A set of networks, and the digest by which other load balancers ask for it. */
    record Networks(NetworkSet set, String digest) {
        /** An IPv6 network has at most 43 characters, so a page has less than 100 kB. */
        static final int PAGE_NETWORKS = 2000;

        static Networks of(NetworkSet set) {
            byte[] hash = {};
            for (int from = 0; from < set.size(); from += PAGE_NETWORKS) {
                hash = Sha256.hash(hash, page(set, from).getBytes(StandardCharsets.UTF_8));
            }
            return new Networks(set, Sha256.hex(hash));
        }

        /** Returns the networks from an index on, one on each line. */
        static String page(NetworkSet set, int from) {
            return IntStream.range(from, Math.min(set.size(), from + PAGE_NETWORKS))
                    .mapToObj(set::network)
                    .collect(Collectors.joining("\n"));
        }
    }

    boolean isOwn() {
        return owner.isEmpty();
    }

    /** Returns whether the file was read without a fault. */
    boolean isWhole() {
        return listed.filter(good::equals).isPresent();
    }

    Optional<Networks> find(String digest) {
        return sets().filter(networks -> networks.digest().equals(digest)).findFirst();
    }

    Stream<Networks> sets() {
        return Stream.concat(Stream.of(good), listed.stream());
    }

    /** Returns the version that follows the deletion of the own file. It supersedes the copies of that file. */
    ListVersion withoutFile() {
        return isOwn() ? new ListVersion(stampMillis + 1, Optional.of(""), good, Optional.empty()) : this;
    }

    /** Returns a version that admits nobody. */
    ListVersion closed() {
        return new ListVersion(stampMillis, owner, good, Optional.empty());
    }
}
