package io.scrimplb.app.routing.rollout;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.KebabCase;
import io.scrimplb.proxy.spec.SplitSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Specifies which versions of an application get requests, and which are on standby.
 *
 * @param current the main version. Only compatible versions may serve alongside it
 * @param versions the active versions, followed by the standby versions in failover order
 * @param split this plan, converted for the proxy
 */
public record RolloutPlan(ApplicationVersion current, List<Entry> versions, SplitSpec split) {
    /** The plan for an application that has no versions or no endpoints. */
    public static final RolloutPlan NONE = new RolloutPlan(ApplicationVersion.NONE, List.of(), SplitSpec.NONE);

    /** The status text shown at startup, until this load balancer learns which version its peers serve. */
    static final String UNDECIDED = "waits until the other load balancers report which version they serve";

    public RolloutPlan {
        versions = List.copyOf(versions);
    }

    /** Which requests a version gets. */
    public enum Role {
        /** Receives all requests that do not go to a canary. */
        SERVING,
        /** Receives the requests of a percentage of the clients. */
        CANARY,
        /**
         * Receives only the requests that the preferred version cannot take. The {@code prefer} setting decides which
         * version is preferred.
         */
        SPARE,
        /** Receives no requests as long as another version can serve. */
        WAITING,
        /** Another version was promoted in place of this one. This role behaves like {@link #WAITING}. */
        REPLACED,
        /** Receives no requests because it was found to be faulty. */
        ROLLED_BACK,
        /**
         * Serving as a fallback while the compatible, intended versions are unavailable. This role appears only in status reports.
         */
        STANDING_IN;

        /** Returns the role's name in the admin API. */
        public String label() {
            return KebabCase.of(this);
        }

        /** Returns whether this role keeps a version from getting requests in normal operation. */
        public boolean waits() {
            return this == WAITING || this == REPLACED || this == ROLLED_BACK;
        }
    }

    /**
     * The plan for one version.
     *
     * @param percent the percentage of clients sent to this version if it is a canary, otherwise 0
     * @param held whether an operator has paused this version's rollout
     * @param why the status text that is printed after the version number
     */
    public record Entry(ApplicationVersion version, int endpoints, Role role, int percent, boolean held, String why) {
        /** Returns a sentence that describes this version's role, without a final period. */
        public String sentence() {
            return version + " " + why;
        }

        /** Returns whether the version gets no requests for another reason than the start of this load balancer. */
        public boolean isHeldBack() {
            return role.waits() && !why.equals(UNDECIDED);
        }

        /**
         * Returns a problem about this version. Its texts may use {@code version}, {@code description}, and {@code
         * promote} for the command that promotes the version.
         */
        public Problem toProblem(ProblemCode code, String application) {
            return code.about(
                    application,
                    arg("version", version),
                    arg("description", sentence()),
                    arg(
                            "promote",
                            "scrimp deploy " + QuotedText.forShell(application) + " --promote" + versionOption()));
        }

        private String versionOption() {
            return version.text().isEmpty() ? "" : " --version " + QuotedText.forShell(version.text());
        }
    }

    /** Returns the entry for a version, or empty if no endpoint has that version. */
    public Optional<Entry> entry(ApplicationVersion version) {
        return versions.stream()
                .filter(entry -> entry.version().equals(version))
                .findFirst();
    }

    /** Returns the standby versions that can serve only in place of the active ones, in order of preference. */
    List<Entry> successors() {
        return versions.stream()
                .filter(entry -> split.groups().stream()
                        .anyMatch(group -> group.incompatible()
                                && group.versions().contains(entry.version().text())))
                .toList();
    }

    Optional<Entry> canary() {
        return versions.stream().filter(entry -> entry.role() == Role.CANARY).findFirst();
    }

    /** Returns the versions that receive requests. */
    List<ApplicationVersion> serving() {
        return versions.stream()
                .filter(entry -> !entry.role().waits())
                .map(Entry::version)
                .toList();
    }

    /**
     * Returns whether the application is running but none of its versions may serve requests, for example after a
     * rollback. Returns false during startup, while we are still asking the other load balancers which version to use.
     */
    public boolean isBlocked() {
        return !versions.isEmpty() && versions.stream().allMatch(Entry::isHeldBack);
    }

    /**
     * Returns whether {@code version} is waiting, replaced or rolled back, and so gets no requests in normal operation.
     * Returns false if the version is not in this plan.
     */
    public boolean keepsWaiting(ApplicationVersion version) {
        return entry(version).filter(entry -> entry.role().waits()).isPresent();
    }

    /** Returns whether the version is a canary or on standby. Returns false for an unknown version. */
    public boolean holdsBack(ApplicationVersion version) {
        return entry(version)
                .filter(entry -> entry.role().waits() || entry.role() == Role.CANARY)
                .isPresent();
    }

    /**
     * Returns a copy of this plan for status reports. When the current version is unavailable, other versions may serve
     * in its place. The copy marks those versions as {@code STANDING_IN}.
     *
     * @param serving the exact version strings that the proxy is using
     */
    public RolloutPlan withStandIns(Set<String> serving) {
        String why = "serves temporarily, because the instances of " + current + " are unavailable";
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

    /**
     * Returns the versions that have changed since an earlier plan. The comparison covers each version's role, its
     * canary percentage, and whether an operator has put it on hold.
     */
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
