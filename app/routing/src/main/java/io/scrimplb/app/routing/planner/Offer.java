package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Restriction.Layer;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a definition has to show to a {@link Guard}.
 *
 * @param protections the restrictions of the definition and its override, each with the time of its layer
 * @param hashes the hashes of all their access filters, one by one and for each layer
 * @param publicMillis the time of the settings that say {@code public: true}; empty if the key is absent or is ignored
 * @param labelled the origin of a container that has the label of {@code docker.constraint}
 * @param turnedOff the kinds of the definition's filters that its override turns off
 * @param limited whether the source has a limited invitation
 * @param present false for the saved definition of an absent machine
 *
 */
record Offer(
        String application,
        List<Protection> protections,
        Set<String> hashes,
        OptionalLong publicMillis,
        Optional<Origin> labelled,
        Set<Restriction.Kind> turnedOff,
        boolean limited,
        boolean present) {

    /** Returns the offer of settings that have nothing but filters. */
    static Offer of(List<Protection> protections, Set<String> hashes) {
        return new Offer("", protections, hashes, OptionalLong.empty(), Optional.empty(), Set.of(), false, true);
    }

    static Offer of(Definition definition, RegistryPolicy policy) {
        Application application = definition.application();
        String name = application.name();
        Origin origin = application.origin();
        Branch branch = application.branch();
        boolean limited = definition.source().isLimited();
        ApplicationDefaults defaults = policy.claims().defaults();
        SettingsLayer own = defaults.guardedSettings(application);
        SettingsLayer override = defaults.overrideSettings(name);
        long overrideMillis = policy.shared().overrideMillis(name);

        List<Protection> protections = new ArrayList<>();
        String ownHash = own.accessHash() + (branch == null ? "" : branch.accessHash());
        List<Restriction> restrictions = new ArrayList<>(Restriction.in(own, application.paths(), origin::layerOf));
        restrictions.addAll(branch == null ? List.of() : branch.restrictions());
        for (Restriction announced : restrictions) {
            long config = origin.configMillisOf(announced.hash());
            long time = Math.max(origin.timeMillis(), config);
            // No source can speak for the console.
            Restriction restriction =
                    announced.layer() == Layer.OVERRIDE ? announced.withLayer(Layer.DEFINITION) : announced;
            protections.add(new Protection(restriction, name, time, time, config, ownHash, limited, false, false));
        }
        for (Restriction restriction : Restriction.in(override, application.paths(), hash -> Layer.OVERRIDE)) {
            protections.add(new Protection(
                    restriction, name, overrideMillis, overrideMillis, 0, override.accessHash(), false, false, false));
        }

        Set<String> hashes = new HashSet<>(own.accessHashes());
        hashes.addAll(override.accessHashes());
        hashes.addAll(List.of(ownHash, override.accessHash()));
        restrictions.forEach(restriction -> hashes.add(restriction.hash()));
        OptionalLong publicMillis = SettingsSchema.saysPublic(defaults.withoutDefaults(application))
                ? OptionalLong.of(SettingsSchema.saysPublic(override) ? overrideMillis : origin.timeMillis())
                : OptionalLong.empty();
        return new Offer(
                name,
                protections,
                Set.copyOf(hashes),
                publicMillis,
                Optional.of(origin).filter(Origin::hasConstraintLabel),
                defaults.turnedOff(application),
                limited,
                !definition.source().isAbsent());
    }

    /** Returns whether the definition has a restriction that the other offer lacks. */
    boolean protectsMoreThan(Offer other) {
        return protections.stream().anyMatch(offered -> !other.hashes.contains(offered.hash()));
    }

    Offer withoutPublic() {
        return new Offer(application, protections, hashes, OptionalLong.empty(), labelled, turnedOff, limited, present);
    }

    /** Returns a copy that has only some of its restrictions. The others still count as kept. */
    Offer withOnly(Predicate<Protection> wanted) {
        List<Protection> some = protections.stream().filter(wanted).toList();
        return new Offer(application, some, hashes, publicMillis, labelled, turnedOff, limited, present);
    }

    /** Returns the offer that the definition would make if it were saved again. */
    Offer savedAgain() {
        return new Offer(
                application,
                protections.stream()
                        .map(offered ->
                                offered.layer() == Layer.OVERRIDE ? offered : offered.savedAt(Definition.UNSAVED))
                        .toList(),
                hashes,
                publicMillis.isPresent() ? OptionalLong.of(Definition.UNSAVED) : publicMillis,
                labelled,
                turnedOff,
                limited,
                present);
    }
}
