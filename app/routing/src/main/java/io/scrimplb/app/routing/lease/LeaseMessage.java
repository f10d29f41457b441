package io.scrimplb.app.routing.lease;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.seed.io.JsonBinding;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What load balancers tell each other about leases. Each part may be empty.
 *
 * @param ended versions of ended leases, by id
 * @param digest what the sender knows, see {@link LeaseSharing}; the receiver answers with what differs
 * @param wanted parts of the digest that the receiver should send
 * @param answered nanoseconds since an endpoint last passed a health check, by id of the lease
 */
record LeaseMessage(
        @JsonInclude(NON_DEFAULT) @JsonBinding.SkipInvalid List<Lease> leases,
        @JsonInclude(NON_DEFAULT) Map<String, Long> ended,
        @JsonInclude(NON_DEFAULT) List<Long> digest,
        @JsonInclude(NON_DEFAULT) Set<Integer> wanted,
        @JsonInclude(NON_DEFAULT) Map<String, Long> answered) {
    LeaseMessage {
        leases = List.copyOf(leases);
        ended = Map.copyOf(ended);
        digest = List.copyOf(digest);
        wanted = Set.copyOf(wanted);
        answered = Map.copyOf(answered);
    }

    static LeaseMessage leases(List<Lease> leases) {
        return new LeaseMessage(leases, Map.of(), List.of(), Set.of(), Map.of());
    }

    static LeaseMessage ended(Map<String, Long> ended) {
        return new LeaseMessage(List.of(), ended, List.of(), Set.of(), Map.of());
    }

    static LeaseMessage digest(List<Long> digest) {
        return new LeaseMessage(List.of(), Map.of(), digest, Set.of(), Map.of());
    }

    static LeaseMessage wanted(Set<Integer> wanted) {
        return new LeaseMessage(List.of(), Map.of(), List.of(), wanted, Map.of());
    }

    static LeaseMessage answered(Map<String, Long> answered) {
        return new LeaseMessage(List.of(), Map.of(), List.of(), Set.of(), answered);
    }
}
