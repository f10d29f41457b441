package io.scrimplb.app.hosting.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.planner.InheritedFilter;
import io.scrimplb.io.Json;
import io.scrimplb.io.KebabCase;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Lists what each application inherits. Some of that follows only from what the guards remember, or from a container.
 * A new machine has neither, and would serve those paths to everybody, so the operator is asked first.
 */
final class InheritanceSection implements Section {
    private static final String FROM = "from";
    private static final String KIND = "kind";
    private static final String FILTER = "filter";

    private static final Comparator<InheritedFilter> ORDER = Comparator.comparing(InheritedFilter::from)
            .thenComparing(InheritedFilter::kind)
            .thenComparing(InheritedFilter::summary);

    private final Map<String, List<InheritedFilter>> present;

    InheritanceSection(Map<String, List<InheritedFilter>> present) {
        this.present = new TreeMap<>(present);
    }

    @Override
    public String name() {
        return "inherited-protection";
    }

    @Override
    public void export(boolean withSecrets, ExportFile file, List<String> notes) {
        ObjectNode section = Json.object();
        present.forEach((heir, filters) -> filters.stream()
                .sorted(ORDER)
                .forEach(filter -> section.withArrayProperty(heir)
                        .addObject()
                        .put(FROM, filter.from())
                        .put(KIND, KebabCase.of(filter.kind()))
                        .put(FILTER, filter.summary())));
        if (!section.isEmpty()) {
            file.add(name(), "Sets nothing. 'apply' asks if an application would not inherit this.", section);
        }
    }

    @Override
    public void propose(ConfigNode written, Proposal proposal, ProblemList problems) {
        entriesIn(written, problems).forEach((heir, entry) -> {
            JsonNode filters = NormalForm.of(entry.value());
            if (filters.isArray()
                    && filters.valueStream().allMatch(each -> each.has(FROM) && each.has(KIND) && each.has(FILTER))) {
                proposal.laterRisks.add(verdict -> filters.valueStream()
                        .filter(filter -> !includes(inheritedBy(heir, verdict), filter))
                        .map(filter -> describe(QuotedText.line(heir), filter))
                        .toList());
            } else {
                problems.add(
                        entry.keyOrigin(),
                        name(),
                        "must be a list whose entries have from, kind and filter; restore this entry, or delete it");
            }
        });
    }

    /** If an application whose definition stays loses something, the verdict reports that by itself. */
    private List<Verdict.Inherited> inheritedBy(String heir, Verdict verdict) {
        return verdict.tried().stream()
                .filter(tried -> tried.definition().name().equals(heir))
                .findFirst()
                .map(Verdict.Tried::inherited)
                .orElseGet(() -> present.getOrDefault(heir, List.of()).stream()
                        .map(filter -> new Verdict.Inherited(filter.kind(), filter.from()))
                        .toList());
    }

    private static boolean includes(List<Verdict.Inherited> inherited, JsonNode filter) {
        return inherited.stream()
                .anyMatch(each -> each.from().equals(filter.path(FROM).asText())
                        && KebabCase.of(each.kind()).equals(filter.path(KIND).asText()));
    }

    private String describe(String heir, JsonNode filter) {
        return heir + " inherited " + QuotedText.line(filter.path(FILTER).asText()) + " from "
                + QuotedText.line(filter.path(FROM).asText())
                + " when the file was written. It would not here, at least until both are running, so it may be public."
                + " Add that protection to " + heir + ", and delete its entry under " + name();
    }
}
