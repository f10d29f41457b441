package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults.FilterSource;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.config.settings.SharedConfig.Store;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.planner.FileDefaults.Place;
import io.scrimplb.app.routing.planner.FileDefaults.TrustedProxies;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.spec.FilterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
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

    /** Maximum number of endings in an entry. A load balancer that has missed an older one only closes. */
    private static final int MAX_ENDINGS = 32;

    /**
     * What {@code scrimp reopen defaults} does.
     *
     * @param entry replaces this load balancer's entry
     */
    public record Reopening(FileDefaults entry, String effect) {}

    private final FileDefaults own;
    private final List<FileDefaults> others;
    private final List<FilterSpec> filters;
    /** The filters of this load balancer's configuration that are meant for the others too. */
    private final List<String> binding;

    /** The filters from the files of other load balancers. They are recorded there, and replace none that this one has lost. */
    private final List<Restriction> adopted;

    private final Store store;
    private final FilterSource document;
    private final List<FilterSource> sources;
    private final List<String> trustedProxies;
    private final Offer offer;

    /** The filters that this load balancer has had, and that are neither kept, replaced nor ended. */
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
        this.binding = defaults.sharedAccessHashes();
        this.adopted = Restriction.in(defaults.adoptedAccessFilters(), List.of("/"), hash -> Layer.DEFINITION);

        this.store = shared.store();
        this.document = new FilterSource(
                new Origin(Origin.Kind.DOCUMENT, DOCUMENT, shared.stampMillis(DOCUMENT)),
                shared.defaults().layer());
        this.sources = Stream.concat(defaults.localSources().stream(), Stream.of(document))
                .toList();
        this.offer = Offer.of(
                sources.stream()
                        .flatMap(source -> protectionsOf(source).stream())
                        .toList(),
                Stream.concat(defaults.fileAccessHashes().stream(), shared.defaults().layer().accessHashes().stream())
                        .collect(Collectors.toSet()));
        this.lost = lostOf(own);
    }

    private static List<Protection> protectionsOf(FilterSource source) {
        return Restriction.in(source.settings(), List.of("/"), hash -> Place.layerOf(source.origin())).stream()
                .map(restriction ->
                        Protection.of(restriction, "", source.origin().timeMillis()))
                .toList();
    }

    private List<FileDefaults> all() {
        return Stream.concat(others.stream(), Stream.of(own)).toList();
    }

    // ---- The rule

    /** Returns the guard of a load balancer's filters. The console's endings count at every load balancer. */
    private Guard guardOf(FileDefaults entry) {
        Stream<Protection> recorded = entry.places().stream().flatMap(place -> place.recorded().stream());
        Stream<Protection> endings = all().stream()
                .flatMap(at ->
                        at.endings().stream().filter(ended -> at.equals(entry) || ended.layer() == Layer.OVERRIDE));
        return Guard.of(Route.EVERYWHERE, Stream.concat(recorded, endings).toList());
    }

    private List<Place> lostOf(FileDefaults entry) {
        return placesOf(entry, new GuardRule(guardOf(entry), offer).lost());
    }

    /** Returns the places that have some of the given protection, each with only that. */
    private static List<Place> placesOf(FileDefaults entry, List<Protection> wanted) {
        Set<String> keys = wanted.stream().map(Protection::key).collect(Collectors.toSet());
        return entry.places().stream()
                .map(place -> place.withLost(place.recorded().stream()
                        .filter(recorded -> keys.contains(recorded.key()))
                        .toList()))
                .filter(place -> !place.recorded().isEmpty())
                .distinct()
                .toList();
    }

    // ---- Recording: the entry lists the filters that were applied, and those that are lost.

    /** Returns this load balancer's entry for the present settings, which is the last entry if nothing has changed. */
    public FileDefaults entry(Instant now) {
        // A file that was read by mistake must not be missed in turn when the right one is back.
        var rule = new GuardRule(guardOf(own), offer);
        Stream<Place> applied = presentPlaces().stream()
                .filter(place -> lost.isEmpty() || isRecorded(place.origin()))
                .map(place -> place.without(rule::isTooOld));
        List<Place> places = Stream.concat(applied, lost.stream()).toList();
        List<String> hashes = hasLostOwnFilters()
                ? Stream.concat(own.hashes().stream(), binding.stream())
                        .distinct()
                        .toList()
                : binding;
        Optional<TrustedProxies> proxies = lostProxies().isEmpty() ? presentProxies() : own.proxies();
        if (hashes.equals(own.hashes()) && places.equals(own.places()) && proxies.equals(own.proxies())) {
            return own;
        }
        long stamp = nextStamp(now);
        return new FileDefaults(
                own.id(),
                own.machine(),
                hashes,
                hasGained(places, hashes) ? stamp : own.stampMillis(),
                places,
                proxies,
                stamp,
                own.reopenedMillis(),
                own.acceptedMillis(),
                own.endings());
    }

    /** Returns whether the file or the environment has a kind of restriction for all load balancers that is not recorded. */
    private boolean hasGained(List<Place> places, List<String> hashes) {
        List<Restriction> known = localRestrictions(own.places(), own.hashes());
        return localRestrictions(places, hashes).stream()
                .anyMatch(next -> known.stream().noneMatch(had -> standsFor(had, next)));
    }

    private static boolean standsFor(Restriction present, Restriction wanted) {
        return present.hash().equals(wanted.hash()) || present.covers(wanted, Route.EVERYWHERE);
    }

    private static List<Restriction> localRestrictions(List<Place> places, List<String> hashes) {
        return places.stream()
                .filter(place -> !place.isShared())
                .flatMap(place -> place.recorded().stream())
                .map(Protection::restriction)
                .filter(restriction -> hashes.contains(restriction.hash()))
                .toList();
    }

    private List<Place> presentPlaces() {
        return sources.stream()
                .map(source -> new Place(
                        source.origin(),
                        source.settings().accessHashes(),
                        Restriction.summarize(source.settings().filters()),
                        source.equals(document) ? Optional.of(store) : Optional.empty(),
                        false,
                        Optional.of(protectionsOf(source).stream()
                                .map(this::withRecordedTimes)
                                .toList())))
                .filter(place -> !place.hashes().isEmpty())
                .toList();
    }

    private Protection withRecordedTimes(Protection present) {
        return own.places().stream()
                .flatMap(place -> place.recorded().stream())
                .filter(recorded -> recorded.key().equals(present.key()))
                // An older file must not turn the time back, or any state in between could replace the filter.
                .map(recorded -> recorded.withRestriction(present.restriction()))
                .reduce(present, Protection::combine);
    }

    private Optional<TrustedProxies> presentProxies() {
        return file().filter(file -> !trustedProxies.isEmpty()).map(file -> new TrustedProxies(file, trustedProxies));
    }

    private Optional<Origin> file() {
        return sources.stream()
                .map(FilterSource::origin)
                .filter(origin -> origin.kind() == Origin.Kind.FILE)
                .findFirst();
    }

    private boolean isRecorded(Origin source) {
        return own.places().stream().anyMatch(place -> place.origin().id().equals(source.id()));
    }

    private long nextStamp(Instant now) {
        return all().stream().mapToLong(entry -> entry.updatedMillis() + 1).reduce(now.toEpochMilli(), Math::max);
    }

    // ---- The filters of other load balancers

    /** Returns the filters of another load balancer that this one must not serve without. */
    private List<Place> missingOf(FileDefaults other) {
        List<Protection> missing = new ArrayList<>();
        if (other.stampMillis() > own.acceptedMillis() && !isReopenedAfter(other, other.stampMillis())) {
            guardOf(other).inForce().stream()
                    .filter(theirs -> theirs.layer() != Layer.OVERRIDE
                            && other.hashes().contains(theirs.hash())
                            && lacksKindOf(theirs))
                    .filter(theirs -> adopted.stream().noneMatch(ours -> standsFor(ours, theirs.restriction())))
                    .forEach(missing::add);
        }
        if (other.places().stream().anyMatch(place -> place.isShared() && willNotArrive(place, other))) {
            new GuardRule(guardOf(other), offer.withOnly(ours -> ours.layer() == Layer.OVERRIDE))
                    .lost().stream()
                            .filter(theirs -> theirs.layer() == Layer.OVERRIDE)
                            .forEach(missing::add);
        }
        return placesOf(other, missing);
    }

    /** If both files have a filter of one kind, they merely differ. */
    private boolean lacksKindOf(Protection theirs) {
        return !offer.hashes().contains(theirs.hash())
                && offer.protections().stream()
                        .noneMatch(ours -> ours.layer() != Layer.OVERRIDE
                                && ours.restriction().covers(theirs.restriction(), Route.EVERYWHERE));
    }

    /** Returns whether the operator has reopened this load balancer, or a successor of the other one, after some time. */
    private boolean isReopenedAfter(FileDefaults other, long millis) {
        return all().stream()
                .filter(later -> later.equals(own) || (later.machine().equals(other.machine()) && !later.equals(other)))
                .anyMatch(later -> later.reopenedMillis() > millis);
    }

    /**
     * A revision that is on its way closes nothing. It is not on its way if the peer has lost it, or cannot pass it on. A
     * document in the database overrules one that a peer without the database has written.
     */
    private boolean willNotArrive(Place shared, FileDefaults other) {
        boolean isStray = store == Store.DATABASE && document.origin().timeMillis() > 0 && shared.isIn(Store.EMBEDDED);
        boolean isUnread = store == Store.UNREAD || (store == Store.EMBEDDED && shared.isIn(Store.DATABASE));
        return !isStray
                && (shared.lost() || isUnread)
                && !isReopenedAfter(other, Math.min(shared.origin().timeMillis(), other.updatedMillis()));
    }

    // ---- Holding back: applications answer 503 while filters are missing, until the operator ends them.

    private List<Place> missingPlaces() {
        Stream<Place> ofOthers = others.stream().flatMap(other -> missingOf(other).stream());
        return Stream.concat(lost.stream(), ofOthers).toList();
    }

    /** Returns the filters that all applications should have, and that the defaults may not give them. */
    public List<Restriction> missing() {
        return missingPlaces().stream()
                .flatMap(place -> place.recorded().stream())
                .map(Protection::restriction)
                .distinct()
                .toList();
    }

    /** Returns the networks that are no longer trusted proxies, because their file is missing or is an older one. */
    public List<String> lostProxies() {
        return own.proxies().stream()
                .filter(recorded -> file().filter(present -> present.id()
                                        .equals(recorded.file().id())
                                && present.timeMillis() >= recorded.file().timeMillis())
                        .isEmpty())
                .flatMap(recorded -> recorded.networks().stream())
                .filter(network -> !trustedProxies.contains(network))
                .toList();
    }

    /** Returns this load balancer's entry once the console has ended filters of the shared document. */
    public FileDefaults entryAfter(Ending ending, Instant now) {
        Stream<Protection> ended = guardOf(own).inForce().stream()
                .filter(recorded ->
                        recorded.layer() == Layer.OVERRIDE && ending.hashes().contains(recorded.hash()));
        return own.withEndings(withEnded(ended), nextStamp(now));
    }

    /** Returns this load balancer's entry with the endings of an earlier one. */
    public FileDefaults entryWithEndingsOf(FileDefaults earlier, Instant now) {
        return own.withEndings(earlier.endings(), nextStamp(now));
    }

    private List<Protection> withEnded(Stream<Protection> recorded) {
        return Stream.concat(recorded.map(entry -> entry.endedAt(entry.timeMillis())), own.endings().stream())
                .limit(MAX_ENDINGS)
                .toList();
    }

    /** Returns whether the file or the environment lacks filters that the operator has not ended. */
    public boolean hasLostOwnFilters() {
        return !lost.stream().allMatch(Place::isShared);
    }

    /** Returns the filters that this load balancer has had itself, and has lost. */
    public List<Place> lost() {
        return lost;
    }

    /**
     * Returns empty if neither filters nor trusted proxies are missing.
     *
     * @param refused what is {@linkplain #lost lost} in a configuration whose reload has been refused
     */
    public Optional<Reopening> reopening(List<Place> refused, Instant now) {
        List<String> effects = new ArrayList<>();
        if (!missingPlaces().isEmpty()) {
            effects.add(own.machine() + " serves without " + describe(missingPlaces()) + ". " + remainder());
        } else if (!refused.isEmpty()) {
            effects.add("'scrimp reload' makes " + own.machine() + " serve without " + describe(refused)
                    + ". Applications that have no other protection then become public.");
        }
        if (!lostProxies().isEmpty()) {
            effects.add("every client of a proxy at " + Findings.listed(lostProxies())
                    + " passes the allow lists and exemptions that include the address of that proxy.");
        }
        if (effects.isEmpty()) {
            return Optional.empty();
        }
        long stamp = nextStamp(now);
        List<Protection> endings = withEnded(refused.stream().flatMap(place -> place.recorded().stream()));
        return Optional.of(new Reopening(
                new FileDefaults(
                        own.id(),
                        own.machine(),
                        binding,
                        hasGained(presentPlaces(), binding) ? stamp : own.stampMillis(),
                        presentPlaces(),
                        presentProxies(),
                        stamp,
                        stamp,
                        stamp,
                        endings),
                "Once reopened, " + String.join(" Also, ", effects)));
    }

    // ---- Messages

    /** Returns the reason to refuse a reload that would lead to this state, if any filters are {@link #lost}. */
    public Optional<Problem> refusal() {
        return lost.isEmpty() ? Optional.empty() : Optional.of(lossOf(lost, RoutingProblem.DEFAULT_FILTERS_OMITTED));
    }

    /** Returns the reason for {@link #missing}, or empty if there are none. */
    public Optional<Problem> error() {
        if (!lost.isEmpty()) {
            return Optional.of(lossOf(lost, RoutingProblem.DEFAULT_FILTERS_LOST));
        }
        return others.stream()
                .filter(other -> !missingOf(other).isEmpty())
                .findFirst()
                .map(this::errorAbout);
    }

    private Problem errorAbout(FileDefaults other) {
        List<Place> places = missingOf(other);
        Optional<Place> shared = places.stream().filter(Place::isShared).findFirst();
        if (shared.isPresent() && other.places().stream().anyMatch(place -> place.isShared() && place.lost())) {
            return lossOf(places, RoutingProblem.DEFAULT_FILTERS_LOST);
        }
        RoutingProblem code =
                shared.isPresent() ? RoutingProblem.DEFAULT_FILTERS_UNREAD : RoutingProblem.DEFAULT_FILTERS_MISSING;
        return code.about(own.machine(), arg("other", other.machine()), arg("filters", describe(places)));
    }

    private Problem lossOf(List<Place> places, RoutingProblem code) {
        String advice = file().stream()
                .filter(file -> lost.stream()
                        .anyMatch(place -> place.origin().id().equals(file.id())
                                && place.recorded().stream()
                                        .anyMatch(recorded ->
                                                recorded.timeMillis() > file.timeMillis() && !lacksKindOf(recorded))))
                .map(file -> ProtectionText.olderFile(file.id(), own.machine(), true))
                .collect(Collectors.joining());
        return code.about(own.machine(), arg("filters", describe(places)), arg("advice", advice));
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

    private String remainder() {
        String summary = Restriction.summarize(filters);
        String outcome =
                offer.protections().stream().anyMatch(ours -> ours.restriction().closes(Route.EVERYWHERE))
                        ? "All applications then have " + summary
                        : "Applications that have no other protection become public"
                                + (summary.isEmpty() ? "" : ", apart from " + summary);
        return outcome + "." + ProtectionText.admitted(filters);
    }

    private static String describe(List<Place> places) {
        return Findings.listed(
                places.stream().map(Place::description).distinct().toList());
    }
}
