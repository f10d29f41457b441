package io.scrimplb.app.hosting.export;

import static io.scrimplb.app.model.problem.QuotedText.MASK;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.ConfigNode.Scalar;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Leaves the secrets out of an application's settings, and puts them back. Password hashes do not count, because a
 * rebuilt machine needs them to protect its sites.
 *
 * <p>A header that is sent to the application, or that a condition matches, may be a key under any name, so it is a
 * secret unless it is known to be harmless. Visitors see the headers of responses, so those are secrets only if their
 * names say so.
 */
final class Secrets {
    private static final Pattern REQUEST_HEADER =
            Pattern.compile("filters\\.(?:headers\\.request\\.(?:set|add)|(?:when|unless)\\.headers)\\.(.*)");
    private static final Pattern RESPONSE_HEADER =
            Pattern.compile("(?:filters\\.headers\\.response\\.(?:set|add)|header)\\.(.*)");

    private static final Pattern HARMLESS_REQUEST_HEADER = Pattern.compile("accept(-encoding|-language)?|cache-control"
            + "|connection|content-type|host|origin|upgrade|x-real-ip|x-scheme|x-script-name"
            + "|x-forwarded-(for|host|port|prefix|proto|protocol|scheme|ssl)");

    /** Matches a value that consists of placeholders such as <code>{client}</code>, or matches any header. */
    private static final Pattern WITHOUT_CONTENT = Pattern.compile("(?:\\{[a-z]+}|[^\\p{Alnum}])*+");

    private static final Pattern NAMES_A_SECRET = Pattern.compile(
            "(?i)(?!access-control-|www-authenticate).*(auth|cookie|credential|key|pass|secret|session|sig|token).*");

    /**
     * A value in the settings.
     *
     * @param application the name beside the settings, or empty
     * @param path the keys that lead to it, in lower case and without list indexes
     * @param filter the entry of {@code filters} that contains it, or the value itself if there is none
     * @param prefix the beginning of its text that is no secret, such as the name of a header
     */
    private record Slot(String application, String path, ConfigNode filter, Scalar node, String prefix) {
        String value() {
            return node.text().substring(prefix.length());
        }

        boolean isSecret() {
            Matcher request = REQUEST_HEADER.matcher(path);
            if (request.matches()) {
                return value().equals(MASK)
                        || !(HARMLESS_REQUEST_HEADER.matcher(request.group(1)).matches()
                                || WITHOUT_CONTENT.matcher(value()).matches());
            }
            Matcher response = RESPONSE_HEADER.matcher(path);
            if (response.matches()) {
                return NAMES_A_SECRET.matcher(response.group(1)).matches();
            }
            if (path.equals("health.path") && !prefix.isEmpty()) {
                return value().equals(MASK) || NAMES_A_SECRET.matcher(value()).matches();
            }
            // A key may have been pasted together with the certificate of a CA.
            boolean isAuthority = path.endsWith(".client-ca") || path.endsWith(".ca");
            return isAuthority && (value().equals(MASK) || value().contains("PRIVATE KEY-----"));
        }

        boolean isAt(Slot other) {
            return application.equals(other.application) && path.equals(other.path);
        }

        Scalar withValue(String value) {
            return Scalar.of(node.origin(), prefix + value);
        }

        /** Returns what tells this slot from others with the same path, as far as an export shows it. */
        JsonNode surroundings() {
            return NormalForm.of(
                    filter instanceof Mapping
                            ? leftOut(Mapping.of(filter.origin(), Map.of("filters", filter)))
                            : withValue(MASK));
        }
    }

    private Secrets() {}

    /** Returns settings as they are written in an export. */
    static JsonNode exported(ConfigNode settings, boolean withSecrets) {
        return NormalForm.of(withSecrets ? settings : leftOut(settings));
    }

    /** Returns the content of a document or an application file with a mask in place of each secret. */
    static ConfigNode leftOut(ConfigNode settings) {
        return replace(settings, slot -> slot.withValue(MASK));
    }

    /**
     * Replaces each mask with the secret that is stored in its place, and reports the masks for which there is none. A
     * secret follows its filter if the filters are reordered.
     */
    static ConfigNode putBack(ConfigNode wanted, Optional<ConfigNode> stored, ProblemList problems) {
        List<Slot> known = stored.map(Secrets::slotsIn).orElse(List.of());
        List<Slot> all = slotsIn(wanted);
        return replace(wanted, slot -> {
            if (!slot.value().equals(MASK)) {
                return slot.node();
            }
            List<Slot> candidates = known.stream().filter(slot::isAt).toList();
            Optional<String> secret = secretFor(slot, all, candidates);
            if (secret.isEmpty()) {
                problems.add(
                        slot.node().origin(),
                        QuotedText.line(slot.path()),
                        "was left out of the export, and "
                                + (candidates.isEmpty()
                                        ? "this machine does not have it"
                                        : "it is unclear which of the present values is meant")
                                + "; write the value in place of " + MASK
                                + ", or use a file from 'scrimp config export --secrets'");
            }
            return secret.map(slot::withValue).orElse(slot.node());
        });
    }

    /** Takes the slot with the same position among those that look alike, or else the only secret with this path. */
    private static Optional<String> secretFor(Slot slot, List<Slot> wanted, List<Slot> candidates) {
        List<Slot> storedTwins = twinsOf(slot, candidates);
        List<Slot> wantedTwins = twinsOf(slot, wanted);
        if (storedTwins.size() == wantedTwins.size()) {
            return Optional.of(storedTwins.get(wantedTwins.indexOf(slot)).value());
        }
        List<String> values = (storedTwins.isEmpty() ? candidates : storedTwins)
                .stream().map(Slot::value).distinct().toList();
        return values.size() == 1 ? Optional.of(values.get(0)) : Optional.empty();
    }

    private static List<Slot> twinsOf(Slot slot, List<Slot> slots) {
        JsonNode surroundings = slot.surroundings();
        return slots.stream()
                .filter(other -> slot.isAt(other) && other.surroundings().equals(surroundings))
                .toList();
    }

    private static List<Slot> slotsIn(ConfigNode settings) {
        List<Slot> slots = new ArrayList<>();
        replace(settings, slot -> {
            slots.add(slot);
            return slot.node();
        });
        return slots;
    }

    private static ConfigNode replace(ConfigNode settings, Function<Slot, Scalar> replacement) {
        if (settings instanceof Sequence applications) {
            return new Sequence(
                    applications.origin(),
                    applications.elements().stream()
                            .map(application -> replace(application, replacement))
                            .toList());
        }
        String name =
                ApplicationVersion.nameIn(NormalForm.of(settings).path("name").asText());
        return new Walk(name, replacement).visit(settings, "", Optional.empty());
    }

    /** Copies the settings of one application, and replaces the slots that are secret. */
    private record Walk(String application, Function<Slot, Scalar> replacement) {
        ConfigNode visit(ConfigNode node, String path, Optional<ConfigNode> filter) {
            if (node instanceof Sequence list) {
                return new Sequence(
                        list.origin(),
                        list.elements().stream()
                                .map(element -> visit(element, path, filter))
                                .toList());
            }
            if (node instanceof Mapping mapping) {
                Optional<ConfigNode> inner = path.equals("filters") ? Optional.of(mapping) : filter;
                Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>();
                mapping.entries().forEach((key, entry) -> {
                    ConfigNode value = visit(entry.value(), Values.join(path, key.toLowerCase(Locale.ROOT)), inner);
                    entries.put(key, new ConfigNode.Entry(entry.keyOrigin(), value));
                });
                return new Mapping(mapping.origin(), entries);
            }
            Slot slot = slot((Scalar) node, path, filter.orElse(node));
            return slot.isSecret() ? replacement.apply(slot) : node;
        }

        private Slot slot(Scalar node, String path, ConfigNode filter) {
            String text = node.text();
            if (path.equals("header") && text.contains(":")) {
                String name = text.substring(0, text.indexOf(':'));
                int valueLength =
                        text.substring(name.length() + 1).stripLeading().length();
                String named = Values.join(path, name.strip().toLowerCase(Locale.ROOT));
                return new Slot(application, named, filter, node, text.substring(0, text.length() - valueLength));
            }
            String prefix = path.equals("health.path") ? text.substring(0, text.indexOf('?') + 1) : "";
            return new Slot(application, path, filter, node, prefix);
        }
    }
}
