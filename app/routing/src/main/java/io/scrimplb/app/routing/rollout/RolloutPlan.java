package io.scrimplb.app.routing.rollout;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.proxy.spec.SplitSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What each version of an application does now.
 *
 * @param current the version with which the others have to be compatible
 * @param versions those that serve first, then the others in the order in which they would step in
 * @param split the same for the proxy
 */
public record RolloutPlan(ApplicationVersion current, List<Entry> versions, SplitSpec split) {
    /** For an application without versions or without endpoints. */
    public static final RolloutPlan NONE = new RolloutPlan(ApplicationVersion.NONE, List.of(), SplitSpec.NONE);

    /** Why a version waits at a load balancer that has just joined. */
    static final String UNDECIDED = "waits until the other load balancers report which version they serve";

    public RolloutPlan {
        versions = List.copyOf(versions);
    }

    /** Which requests a version gets. */
    public enum Role {
        /** All that no canary gets. */
        SERVING,
        /** Those of a share of the clients. */
        CANARY,
        /** Those that the preferred version cannot take. */
        SPARE,
        /** None while another version can serve. */
        WAITING,
        /** As {@link #WAITING}, because another version was promoted. */
        REPLACED,
        /** None, because it was found to be bad. */
        ROLLED_BACK,
        /** It should wait, but the proxy has found that no other version can serve. Only in the status. */
        STANDING_IN;

        /** Name in the admin API. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Whether it must not serve beside the current version. */
        public boolean waits() {
            return this == WAITING || this == REPLACED || this == ROLLED_BACK;
        }
    }

    /**
     * One version.
     *
     * @param percent share of the clients of a canary; else 0
     * @param held whether a person keeps it from getting more clients
     * @param why completes a sentence that begins with the version, such as {@code waits, because …}
     */
    public record Entry(ApplicationVersion version, int endpoints, Role role, int percent, boolean held, String why) {
        /** One sentence about it, without a full stop. */
        public String sentence() {
            return version + " " + why;
        }
    }

    /** Empty if no endpoint has that version. */
    public Optional<Entry> entry(ApplicationVersion version) {
        return versions.stream()
                .filter(entry -> entry.version().equals(version))
                .findFirst();
    }

    Optional<Entry> canary() {
        for (Entry entry : versions) {
            if (entry.role() == Role.CANARY) {
                return Optional.of(entry);
            }
        }
        return Optional.empty();
    }

    /** The versions that get requests. */
    List<ApplicationVersion> serving() {
        return versions.stream()
                .filter(entry -> !entry.role().waits())
                .map(Entry::version)
                .toList();
    }

    /** Whether versions run, but none may serve until a person does something. */
    public boolean isBlocked() {
        return !versions.isEmpty()
                && versions.stream()
                        .allMatch(entry -> entry.role().waits() && !entry.why().equals(UNDECIDED));
    }

    /** Whether a version waits. False if it is not known. */
    public boolean keepsWaiting(ApplicationVersion version) {
        return entry(version).filter(entry -> entry.role().waits()).isPresent();
    }

    /** Whether a version waits, or gets only a share of the clients. False if it is not known. */
    public boolean holdsBack(ApplicationVersion version) {
        return entry(version)
                .filter(entry -> entry.role().waits() || entry.role() == Role.CANARY)
                .isPresent();
    }

    /**
     * The plan as the status shows it while versions that wait serve, because the others cannot.
     *
     * @param serving those versions, as they are announced
     */
    public RolloutPlan withStandIns(Set<String> serving) {
        String why = "serves temporarily, because the endpoints of " + current + " are unavailable";
        return new RolloutPlan(
                current,
                versions.stream()
                        .map(entry -> entry.role().waits()
                                        && serving.contains(entry.version().text())
                                ? new Entry(entry.version(), entry.endpoints(), Role.STANDING_IN, 0, entry.held(), why)
                                : entry)
                        .toList(),
                split);
    }

    /** The versions that do something else than in an earlier plan. */
    public List<Entry> changesSince(RolloutPlan before) {
        Map<ApplicationVersion, Entry> known = new HashMap<>();
        before.versions.forEach(entry -> known.put(entry.version(), entry));
        return versions.stream()
                .filter(entry -> {
                    Entry was = known.get(entry.version());
                    return was == null
                            ? entry.role() != Role.SERVING
                            : was.role() != entry.role()
                                    || was.percent() != entry.percent()
                                    || was.held() != entry.held();
                })
                .toList();
    }
}
