package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Ending;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import java.util.List;
import java.util.Optional;

/**
 * A file or document that a {@link Guard} holds back, as after a restore. Saving it would make it newer than the guard,
 * so the commands and the console must not do that in passing.
 *
 * @param route the closed route
 * @param url its URL
 * @param required the protection that the definition lacks
 */
public record OutdatedDefinition(Definition definition, Route route, String url, Protection required) {

    /** Returns whether {@code edited} takes the place of this definition, given that both belong to one machine. */
    public boolean isReplacedBy(Application edited) {
        Application present = definition.application();
        Origin origin = edited.origin();
        return present.origin().kind() == origin.kind()
                && present.origin().id().equals(origin.id())
                && (present.name().equals(edited.name()) || present.hasRoutesOf(edited));
    }

    /** Returns why an edit cannot be saved, or empty if it protects the same routes again. */
    public Optional<String> refusalOf(Application edited) {
        Application present = definition.application();
        SettingsLayer settings = edited.options().settings();
        List<String> before = present.options().settings().accessHashes();
        SettingsLayer added = settings.withFilters(filter -> !before.contains(filter.accessHash()));
        boolean protects = settings.accessHashes().contains(required.hash())
                || settings.accessHash().equals(required.hash())
                || edited.origin().endings().stream()
                        .anyMatch(ending -> ending.hashes().contains(Ending.LOST))
                || Restriction.in(edited.withSettings(added)).stream()
                        .anyMatch(restriction -> restriction.covers(required.restriction(), route));
        return protects && present.hasRoutesOf(edited) ? Optional.empty() : Optional.of(advice());
    }

    /** Says what to do before the definition can be edited or moved. */
    public String advice() {
        return definition.application().name()
                + " has lost its protection. Before any other change, protect it again, or run 'scrimp reopen "
                + QuotedText.forShell(url) + "'. It was served with " + ProtectionText.of(List.of(required)) + ".";
    }
}
