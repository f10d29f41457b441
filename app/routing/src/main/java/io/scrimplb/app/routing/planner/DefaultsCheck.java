package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults.FilterSource;
import io.scrimplb.app.platform.config.settings.Lineage;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig.Store;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.FileDefaults.Place;
import io.scrimplb.app.routing.planner.FileDefaults.TrustedProxies;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.FilterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies "The rule of the guards" in {@code architecture.md} to the access filters for all applications. They are
 * {@linkplain FileDefaults recorded} once for each load balancer instead of for each route, because they may differ between
 * load balancers, and because a removed application should leave no guard for them. Immutable.
 */
public final class DefaultsCheck {

    /** The argument of {@code scrimp reopen} that accepts the loss of such filters. */
    public static final String SUBJECT = "defaults";

    private static final String DOCUMENT = "defaults/applications";

    /**
     * What {@code scrimp reopen defaults} does.
     *
     * @param entry replaces this load balancer's entry
     */
    public record Reopening(FileDefaults entry, String effect) {}

    private final FileDefaults own;
    private final List<FileDefaults> others;
    private final List<FilterSpec> filters;
    private final List<String> localHashes;
    private final List<String> sharedHashes;
    private final Lineage lineage;
    private final Store store;
    private final FilterSource document;
    private final List<FilterSource> sources;
    private final List<String> trustedProxies;

    /** The filters that this load balancer has had, and that nobody has withdrawn. */
    private final List<Place> lost;

    /**
     * @param own this load balancer's last entry
     * @param table the entries of all load balancers. One with our ID is ignored, because it may come from a process that
     *     is replacing this one and has read a newer file
     * @param trustedProxies the present value of {@code trusted-proxies}
     */
    public DefaultsCheck(
            FileDefaults own,
            Collection<FileDefaults> table,
            ApplicationDefaults defaults,
            SharedConfig shared,
            List<String> trustedProxies) {
        this.own = own;
        this.trustedProxies = trustedProxies;
        this.others = table.stream()
                .filter(entry -> !entry.id().equals(own.id()))
                .sorted(FileDefaults.OLDEST_FIRST)
                .toList();
        this.filters = defaults.settings().filters();
        this.localHashes = defaults.fileAccessHashes();
        this.sharedHashes = shared.defaults().layer().accessHashes();
        this.lineage = shared.lineage(DOCUMENT);
        this.store = shared.store();
        this.document = new FilterSource(
                new Origin(Origin.Kind.DOCUMENT, DOCUMENT, lineage.stampMillis()),
                shared.defaults().layer());
        this.sources = Stream.concat(defaults.localSources().stream(), Stream.of(document))
                .toList();
        this.lost =
                own.places().stream().filter(this::isLost).map(Place::asLost).toList();
    }

    // ---- Recording: the entry lists the filters that were applied, and those that are lost.

    /** Returns this load balancer's entry for the present settings, which is the last entry if nothing has changed. */
    public FileDefaults entry(Instant now) {
        // A file that was read by mistake must not be missed in turn when the right one is back.
        Stream<Place> applied = lost.isEmpty()
                ? presentPlaces().stream().map(this::withLatestTime)
                : presentPlaces().stream().filter(place -> isRecorded(place.origin()));
        List<Place> places = Stream.concat(applied, lost.stream()).toList();
        List<String> hashes = lost.stream().allMatch(Place::isShared) ? localHashes : own.hashes();
        boolean sameHashes = hashes.equals(own.hashes());
        Optional<TrustedProxies> proxies = lostProxies().isEmpty() ? presentProxies() : own.proxies();
        if (sameHashes && places.equals(own.places()) && proxies.equals(own.proxies())) {
            return own;
        }
        long stamp = nextStamp(now);
        return new FileDefaults(
                own.id(),
                own.machine(),
                hashes,
                sameHashes ? own.stampMillis() : stamp,
                places,
                proxies,
                stamp,
                own.reopenedMillis());
    }

    private List<Place> presentPlaces() {
        return sources.stream()
                .map(source -> new Place(
                        source.origin(),
                        source.settings().accessHashes(),
                        Audience.of(source.settings()),
                        Restriction.summarize(source.settings().filters()),
                        source.equals(document) ? Optional.of(store) : Optional.empty(),
                        false))
                .filter(place -> !place.hashes().isEmpty())
                .toList();
    }

    private Optional<TrustedProxies> presentProxies() {
        return sources.stream()
                .map(FilterSource::origin)
                .filter(origin -> origin.kind() == Origin.Kind.FILE && !trustedProxies.isEmpty())
                .findFirst()
                .map(file -> new TrustedProxies(file, trustedProxies));
    }

    /** If an older file turned the recorded time back, any state in between could withdraw the filters. */
    private Place withLatestTime(Place present) {
        return own.places().stream()
                .filter(recorded -> recorded.isNewerThan(present.origin()))
                .map(Place::origin)
                .max(Comparator.comparingLong(Origin::timeMillis))
                .map(present::withOrigin)
                .orElse(present);
    }

    private long nextStamp(Instant now) {
        return all().stream().mapToLong(entry -> entry.updatedMillis() + 1).reduce(now.toEpochMilli(), Math::max);
    }

    private List<FileDefaults> all() {
        return Stream.concat(others.stream(), Stream.of(own)).toList();
    }

    // ---- Recorded filters are lost unless they are kept, withdrawn or replaced.

    private boolean isLost(Place recorded) {
        return !isKept(recorded) && !isWithdrawn(recorded.origin()) && !isReplaced(recorded);
    }

    /** Returns whether the filters are in force, from any source, or their own source admits nobody else. */
    private boolean isKept(Place recorded) {
        return isInForce(recorded)
                || sources.stream()
                        .anyMatch(source ->
                                source.origin().id().equals(recorded.origin().id())
                                        && Audience.admitNoMore(Audience.of(source.settings()), recorded.audiences()));
    }

    private boolean isInForce(Place place) {
        return withShared(localHashes).containsAll(place.hashes());
    }

    private Set<String> withShared(List<String> hashes) {
        return Stream.concat(hashes.stream(), sharedHashes.stream()).collect(Collectors.toSet());
    }

    /** Returns whether a source is present, in the recorded state or one that follows from it. */
    private boolean isWithdrawn(Origin recorded) {
        return sources.stream().anyMatch(source -> followsFrom(source.origin(), recorded));
    }

    private boolean followsFrom(Origin present, Origin recorded) {
        if (!present.id().equals(recorded.id())) {
            return recorded.id().isEmpty() && present.kind() == Origin.Kind.FILE;
        }
        return switch (present.kind()) {
            case DOCUMENT -> lineage.descendsFrom(recorded.timeMillis()) || hasLeftHistory(recorded.timeMillis());
            case FILE -> present.timeMillis() >= recorded.timeMillis();
            default -> true;
        };
    }

    /** A load balancer that was away for many edits no longer finds its last revision among the ancestors. */
    private boolean hasLeftHistory(long stampMillis) {
        return lineage.ancestors()
                .filter(stamps ->
                        stamps.size() >= EmbeddedFiles.MAX_REVISIONS - 1 && Collections.min(stamps) > stampMillis)
                .isPresent();
    }

    /** Returns whether the operator has since set a new filter that restricts every request. */
    private boolean isReplaced(Place recorded) {
        return sources.stream().anyMatch(source -> replaces(source, recorded));
    }

    /** Changing the filters that another source has had all along replaces nothing. */
    private boolean replaces(FilterSource source, Place recorded) {
        boolean wasAlongside = isRecorded(source.origin())
                && !source.origin().id().equals(recorded.origin().id());
        SettingsLayer added = source.settings()
                .withFilters(filter ->
                        own.places().stream().noneMatch(place -> place.hashes().contains(filter.accessHash())));
        return !wasAlongside
                && source.origin().timeMillis() > recorded.origin().timeMillis()
                && GuardRule.restrictEveryRequest(added.filters());
    }

    private boolean isRecorded(Origin source) {
        return own.places().stream().anyMatch(place -> place.origin().id().equals(source.id()));
    }

    // ---- The filters of other load balancers

    /** Returns the filters of another load balancer that this one must not serve without. */
    private List<Place> missingOf(FileDefaults other) {
        return other.places().stream()
                .filter(place -> !isInForce(place))
                .filter(place -> place.isShared() ? willNotArrive(place, other) : bindsThisFile(other))
                .toList();
    }

    /** If both files have filters, they merely {@linkplain #differenceFrom differ}. */
    private boolean bindsThisFile(FileDefaults other) {
        return localHashes.isEmpty() && FileDefaults.binding(all(), own.id()).contains(other);
    }

    /**
     * A revision that is on its way closes nothing. It is not on its way if the peer has lost it, or cannot pass it on. A
     * document in the database overrules one that a peer without the database has written.
     */
    private boolean willNotArrive(Place shared, FileDefaults other) {
        boolean isStray = store == Store.DATABASE && lineage.stampMillis() > 0 && shared.isIn(Store.EMBEDDED);
        if (isStray || isSettledByDocument(shared)) {
            return false;
        }
        long stamp = shared.origin().timeMillis();
        return shared.lost()
                ? !other.isOverruledAfter(stamp, all(), own.id())
                : isInUnreadStore(shared) && own.reopenedMillis() <= stamp;
    }

    private boolean isInUnreadStore(Place shared) {
        return store == Store.UNREAD || (store == Store.EMBEDDED && shared.isIn(Store.DATABASE));
    }

    /** A later revision is not enough, because it may have been written without knowledge of the filters. */
    private boolean isSettledByDocument(Place ofPeer) {
        return isWithdrawn(ofPeer.origin())
                || (lineage.stampMillis() > ofPeer.origin().timeMillis()
                        && GuardRule.restrictEveryRequest(document.settings().filters()));
    }

    // ---- Holding back: applications answer 503 while filters are missing, until the operator reopens them.

    private List<Place> missing() {
        Stream<Place> ofOthers = others.stream().flatMap(other -> missingOf(other).stream());
        return Stream.concat(lost.stream(), ofOthers).toList();
    }

    /** Returns the hashes of the filters that all applications should have, and that the defaults may not give them. */
    public Set<String> missingHashes() {
        return missing().stream().flatMap(place -> place.hashes().stream()).collect(Collectors.toSet());
    }

    /** Returns the networks that are no longer trusted proxies, although the configuration file has not withdrawn them. */
    public List<String> lostProxies() {
        return own.proxies().stream()
                .filter(recorded -> !isWithdrawn(recorded.file()))
                .flatMap(recorded -> recorded.networks().stream())
                .filter(network -> !trustedProxies.contains(network))
                .toList();
    }

    /** Returns empty if neither filters nor trusted proxies are missing. */
    public Optional<Reopening> reopening(Instant now) {
        List<String> effects = new ArrayList<>();
        if (!missing().isEmpty()) {
            effects.add(own.machine() + " serves without " + describe(missing()) + ". " + remainder());
        }
        if (!lostProxies().isEmpty()) {
            effects.add("every client of a proxy at " + Findings.listed(lostProxies())
                    + " passes the allow lists and exemptions that include the address of that proxy.");
        }
        if (effects.isEmpty()) {
            return Optional.empty();
        }
        long stamp = nextStamp(now);
        return Optional.of(new Reopening(
                new FileDefaults(
                        own.id(), own.machine(), localHashes, stamp, presentPlaces(), presentProxies(), stamp, stamp),
                "Once reopened, " + String.join(" Also, ", effects)));
    }

    // ---- Messages

    /** Returns the error about filters that this load balancer has had itself, if any are lost. */
    public Optional<Problem> loss() {
        return lost.isEmpty() ? Optional.empty() : Optional.of(lossOf(lost));
    }

    /** Returns the reason for {@link #missingHashes}, or empty if there are none. */
    public Optional<Problem> error() {
        return loss().or(() -> others.stream()
                .filter(other -> !missingOf(other).isEmpty())
                .findFirst()
                .map(this::errorAbout));
    }

    private Problem errorAbout(FileDefaults other) {
        List<Place> places = missingOf(other);
        Optional<Place> shared = places.stream().filter(Place::isShared).findFirst();
        if (shared.filter(Place::lost).isPresent()) {
            return lossOf(places);
        }
        RoutingProblem code =
                shared.isPresent() ? RoutingProblem.DEFAULT_FILTERS_UNREAD : RoutingProblem.DEFAULT_FILTERS_MISSING;
        return code.about(own.machine(), arg("other", other.machine()), arg("filters", describe(places)));
    }

    private Problem lossOf(List<Place> places) {
        String advice = sources.stream()
                .map(FilterSource::origin)
                .filter(file -> lost.stream().anyMatch(place -> place.isNewerThan(file)))
                .map(file -> ProtectionText.olderFile(file.id(), own.machine(), true))
                .collect(Collectors.joining());
        return RoutingProblem.DEFAULT_FILTERS_LOST.about(
                own.machine(), arg("filters", describe(places)), arg("advice", advice));
    }

    /** Returns the error for an application that admits one of the {@link #lostProxies}. */
    public Problem lossOfProxies(String application) {
        return RoutingProblem.TRUSTED_PROXIES_LOST.about(
                application,
                arg("proxies", Findings.listed(lostProxies())),
                arg(
                        "file",
                        UntrustedText.printable(
                                own.proxies().orElseThrow().file().id())));
    }

    /** Returns a warning if the named load balancer serves with other filters from its file than this one. */
    public Optional<Problem> differenceFrom(String machine) {
        return others.stream()
                .filter(other -> other.machine().equals(machine) && other.stampMillis() > 0)
                .max(FileDefaults.OLDEST_FIRST)
                .filter(other ->
                        missing().isEmpty() && !withShared(other.hashes()).equals(withShared(localHashes)))
                .map(other -> RoutingProblem.DEFAULT_FILTERS_DIFFER.about(
                        machine,
                        arg("theirs", describe(other.places())),
                        arg("other", own.machine()),
                        arg("ours", describe(own.places()))));
    }

    private String remainder() {
        String summary = Restriction.summarize(filters);
        String outcome = GuardRule.restrictEveryRequest(filters)
                ? "All applications then have " + summary
                : "Applications that have no other protection become public"
                        + (summary.isEmpty() ? "" : ", apart from " + summary);
        return outcome + "." + ProtectionText.admitted(filters);
    }

    private static String describe(List<Place> places) {
        return places.isEmpty()
                ? "none"
                : Findings.listed(
                        places.stream().map(Place::description).distinct().toList());
    }
}
