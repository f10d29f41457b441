package io.scrimplb.app.hosting.export;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.routing.planner.ClosedRoute;
import io.scrimplb.io.Json;
import java.util.List;

/**
 * Lists the routes that answer 503 because their protection is gone. A new machine has no record of that protection and
 * would serve them to everybody, so the operator is asked first.
 */
final class ClosedRouteSection implements Section {
    private final List<ClosedRoute> routes;

    ClosedRouteSection(List<ClosedRoute> routes) {
        this.routes = routes;
    }

    @Override
    public String name() {
        return "closed-routes";
    }

    @Override
    public String withoutEntries() {
        return "[]";
    }

    @Override
    public void export(boolean withSecrets, ExportFile file, List<String> notes) {
        List<String> urls = routes.stream()
                .filter(ClosedRoute::holdsBack)
                .map(ClosedRoute::url)
                .distinct()
                .sorted()
                .toList();
        if (!urls.isEmpty()) {
            var list = Json.array();
            urls.forEach(list::add);
            file.add(name(), "Routes that have lost their protection. Protect or reopen them, and export again.", list);
            notes.add("a rebuilt machine would not keep " + Problem.listed(urls, 3) + " closed; see 'scrimp status'");
        }
    }

    @Override
    public void propose(ConfigNode written, Proposal proposal, ProblemList problems) {
        List<String> closedHere = routes.stream().map(ClosedRoute::url).toList();
        NormalForm.of(written).forEach(url -> {
            if (!closedHere.contains(url.asText())) {
                proposal.addRisk(QuotedText.line(url.asText()) + " was closed when the file was written, because it"
                        + " had lost its protection. It is not closed here, so it may be public");
            }
        });
    }
}
