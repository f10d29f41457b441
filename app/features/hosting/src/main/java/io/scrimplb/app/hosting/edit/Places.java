package io.scrimplb.app.hosting.edit;

import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.edit.ChangeSet.Scrutiny;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.application.ApplicationFile;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.DocumentSchema;
import io.scrimplb.app.platform.config.settings.CopiedEntries;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentContent;
import io.scrimplb.app.platform.store.DocumentEdit;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.Verdict;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.io.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Chooses where the settings that somebody wants are saved. Thread-safe; writes nothing, but may block.
 *
 * <ul>
 *   <li>A key is changed where its value in force comes from: in the application's override if that has it, and otherwise
 *       in its definition.
 *   <li>If the definition cannot be edited here, as with labels or another machine, every key goes to the override.
 *   <li>A definition is a document, which all load balancers serve, unless its target exists only on this machine. It
 *       then is a file, and stays one.
 * </ul>
 */
public final class Places {

    /** Where an edit may save. */
    public enum Home {
        ANY,
        /** Only in the definition, which is a file if it is new. */
        DEFINITION,
        /** Only in the override, because another machine is about to define the application. */
        OTHER_MACHINE
    }

    /**
     * What somebody wants of an application.
     *
     * @param flag its name, and its new target and routes if it has any
     * @param settings the keys to change; null removes one
     * @param text the whole new {@link SavedApplication#text}, in place of the flag and the settings
     * @param restored see {@link AccessOverride#applyTo}
     * @param scrutiny that for documents. A file must always be served
     */
    public record Wanted(
            ApplicationFlag flag,
            ObjectNode settings,
            Optional<String> text,
            List<String> restored,
            Home home,
            Consent consent,
            Scrutiny scrutiny) {}

    /** The settings that an override can hold in place of the definition. */
    private static final List<String> SHAREABLE = Stream.concat(
                    AccessOverride.KEYS.stream(), Stream.of("header", "health"))
            .toList();

    /** The keys whose effect may depend on whether they come before or after those. */
    private static final List<String> ORDERED = List.of(SettingsLayer.FILTERS, "strip-prefix", "redirect");

    private static final String PUBLIC = SettingsSchema.PUBLIC.name();

    private final FileDrafts drafts;
    private final Editor editor;
    private final Optional<BalancerView> balancer;

    public Places(FileDrafts drafts, Editor editor, Optional<BalancerView> balancer) {
        this.drafts = drafts;
        this.editor = editor;
        this.balancer = balancer;
    }

    /** Reads what is saved about an application. Only an administrator of this process sees its file. */
    public SavedApplication find(String name, Caller caller) {
        Configuration seen =
                balancer.map(view -> view.documents().store().current()).orElse(Configuration.EMPTY);
        Optional<ApplicationFile> file = Optional.empty();
        Optional<String> fixed = Optional.empty();
        try {
            if (caller.ownsProcess()
                    && !seen.contents(DocumentSchema.STATIC_BACKENDS).containsKey(name)) {
                file = drafts.fileToEdit(name, caller.isAtSocket());
            }
        } catch (RefusedException e) {
            fixed = Optional.ofNullable(e.getMessage());
        }
        Optional<Application> definition = file.flatMap(
                        own -> own.endpoints(name).stream().findFirst())
                .or(() -> balancer.map(
                                view -> view.registry().get().definitions().get(name))
                        .map(Definition::application));
        Optional<EverydayAccess> access = balancer.map(
                view -> view.defaults().get().everydayAccess(definition.orElseGet(() -> Application.named(name))));
        return new SavedApplication(name, seen, file, fixed, definition, access);
    }

    /** Returns whether any source defines an application, even if it is not served. */
    public boolean exists(SavedApplication saved) {
        return saved.isEditable()
                || saved.fixed().isPresent()
                || balancer.stream()
                        .flatMap(view -> view.registry().get().applications().stream())
                        .anyMatch(known -> known.name().equals(saved.name()));
    }

    /** @throws IllegalArgumentException if the result is invalid; the message has one line per error */
    public ChangeSet plan(SavedApplication saved, Wanted wanted, Caller caller)
            throws RefusedException, StoreException {
        boolean isNew = wanted.home() == Home.DEFINITION ? !saved.isEditable() : !exists(saved);
        boolean editsDefinition = saved.isEditable() || (isNew && wanted.home() != Home.OTHER_MACHINE);
        boolean namesRoute =
                !wanted.flag().target().isEmpty() || !wanted.flag().routes().isEmpty();
        if (!saved.isEditable() && saved.fixed().isPresent() && (editsDefinition || namesRoute || balancer.isEmpty())) {
            throw new RefusedException(saved.fixed().get());
        }
        if (!editsDefinition && (namesRoute || balancer.isEmpty())) {
            throw new RefusedException("its target and its routes can be changed only where it is defined");
        }
        if (wanted.text().isPresent()) {
            if (isNew) {
                throw new RefusedException("there is no application with this name; add it first");
            }
            if (namesRoute || !wanted.settings().isEmpty()) {
                throw new IllegalArgumentException("send either the whole text, or a target and settings");
            }
            return planText(saved, wanted.text().get(), wanted, caller);
        }
        ObjectNode own = wanted.settings().deepCopy();
        if (isNew && !editsDefinition && EverydayAccess.hasKey(own)) {
            // The paths that are left from an earlier application of this name must not limit the new protection.
            own.putIfAbsent(ProtectedPaths.NAME, NullNode.getInstance());
        }
        List<DocumentEdit> documents = new ArrayList<>();
        if (balancer.isPresent() && (!editsDefinition || (!isNew && wanted.home() == Home.ANY))) {
            List<String> shared = own.propertyStream()
                    .map(Map.Entry::getKey)
                    .filter(key -> !editsDefinition || isOverridden(saved, key, own))
                    .toList();
            planOverride(saved, own.deepCopy().retain(shared), wanted).ifPresent(documents::add);
            own.remove(shared);
        }
        if (!editsDefinition || (own.isEmpty() && !namesRoute && !documents.isEmpty())) {
            return new ChangeSet(saved.name(), List.of(), documents, wanted.scrutiny());
        }
        boolean isFile = saved.document().isEmpty()
                && (!isNew
                        || wanted.home() == Home.DEFINITION
                        || !wanted.flag().target().isEmpty()
                        || balancer.isEmpty());
        if (isFile) {
            return planFile(wanted, own, documents, caller);
        }
        ObjectNode content = ApplicationFile.changedKeys(saved.document().orElseGet(Json::object), wanted.flag(), own);
        return planDocument(saved, content, wanted, documents, caller);
    }

    private ChangeSet planText(SavedApplication saved, String text, Wanted wanted, Caller caller)
            throws RefusedException {
        if (saved.file().isPresent()) {
            return ChangeSet.of(
                    drafts.plan(saved.name(), saved.file().get(), text).with(wanted.consent()), Scrutiny.SERVED);
        }
        DocumentKey key = saved.isEditable() ? saved.documentKey() : saved.overrideKey();
        ObjectNode content = SharedConfigReader.parseYaml(key.kind(), key.name(), text.isBlank() ? "{}" : text);
        return saved.isEditable()
                ? planDocument(saved, content, wanted, List.of(), caller)
                : ChangeSet.of(documents().plan(saved.seen(), key, content, wanted.consent()), wanted.scrutiny());
    }

    private SharedDocuments documents() {
        return balancer.orElseThrow(() -> new IllegalArgumentException("only a load balancer has shared settings"))
                .documents();
    }

    /** The password, the login, the allow list and their paths belong together. */
    private static boolean isOverridden(SavedApplication saved, String key, ObjectNode changes) {
        if (!AccessOverride.KEYS.contains(key)) {
            boolean isOnlyOfOverrides = Stream.of(
                            DocumentSchema.MAINTENANCE, DocumentSchema.ENDPOINTS, FilterSchema.REMOVE_FILTERS)
                    .anyMatch(own -> own.matches(key));
            return isOnlyOfOverrides || (saved.override().has(key) && !key.equals(SettingsLayer.FILTERS));
        }
        EverydayAccess access = saved.access().orElseThrow();
        boolean isOfFilter = changes.has("password")
                && access.defined().has("password")
                && saved.keys().filter(keys -> !keys.has("password")).isPresent();
        boolean touchesOverride = saved.hasSharedAccess()
                && (changes.has(ProtectedPaths.NAME)
                        || !EverydayAccess.haveSamePaths(access.defined(), access.inForce())
                        || EverydayAccess.KEYS.stream()
                                .anyMatch(other -> changes.has(other)
                                        && access.overriding().has(other)));
        return access.isOverridden() || isOfFilter || touchesOverride;
    }

    private Optional<DocumentEdit> planOverride(SavedApplication saved, ObjectNode changes, Wanted wanted)
            throws RefusedException {
        ObjectNode override = saved.override();
        override.<ObjectNode>setAll(changes.deepCopy().remove(AccessOverride.KEYS))
                .removeNulls();
        if (changes.path(PUBLIC).isNull() && saved.definitionSaysPublic()) {
            override.put(PUBLIC, false);
        }
        // Saving without a change still corrects an override that is at odds with the definition.
        if (!saved.isEditable()
                || (wanted.settings().isEmpty()
                        && wanted.flag().target().isEmpty()
                        && saved.access().orElseThrow().isOverridden())
                || AccessOverride.KEYS.stream().anyMatch(changes::has)) {
            new AccessOverride(saved.access().orElseThrow(), changes).applyTo(override, wanted.restored());
        }
        // Naming the key public ends lost protection even if the override has had it all along.
        return override.equals(saved.override()) && !changes.path(PUBLIC).asBoolean()
                ? Optional.empty()
                : Optional.of(documents().plan(saved.seen(), saved.overrideKey(), override, wanted.consent()));
    }

    /** Also keeps the key {@code public} in step with an edit that gives a site its first protection or ends its last. */
    private ChangeSet planFile(Wanted wanted, ObjectNode settings, List<DocumentEdit> documents, Caller caller)
            throws RefusedException, StoreException {
        requireOwner(caller);
        ChangeSet edit = withFile(wanted, settings, documents);
        FileEdit typed = edit.files().get(0);
        Application edited = typed.after().endpoints(typed.name()).get(0);
        List<Restriction> had = typed.before().endpoints(typed.name()).stream()
                .limit(1)
                .flatMap(old -> Restriction.in(old).stream())
                .toList();
        List<Restriction> has = Restriction.in(edited);
        boolean saysPublic = SettingsSchema.saysPublic(edited.options().settings());
        // On a path or without domains, the key would keep out the protection that the site gets later.
        boolean isSite = !edited.domains().isEmpty() && edited.paths().contains("/");
        boolean opens = isSite && wanted.consent() != Consent.NONE && !saysPublic && !had.isEmpty() && has.isEmpty();
        boolean protects = saysPublic && !had.containsAll(has);
        // The key also keeps an application from inheriting, which the user has asked neither to begin nor to end.
        if (wanted.settings().has(PUBLIC)
                || !(opens || protects)
                || editor.check(edit).tried().stream().anyMatch(Verdict.Tried::hasOtherProtection)) {
            return edit;
        }
        ObjectNode completed = settings.deepCopy().set(PUBLIC, opens ? BooleanNode.TRUE : NullNode.getInstance());
        return withFile(wanted, completed, documents);
    }

    private ChangeSet withFile(Wanted wanted, ObjectNode settings, List<DocumentEdit> documents)
            throws RefusedException {
        FileEdit file = drafts.plan(wanted.flag(), settings).with(wanted.consent());
        return new ChangeSet(file.name(), List.of(file), documents, Scrutiny.SERVED);
    }

    private static void requireOwner(Caller caller) throws RefusedException {
        if (!caller.ownsProcess()) {
            throw new RefusedException(
                    "the target is a different server on each machine, and only an administrator of a"
                            + " machine can publish its ports and containers; run 'scrimp add NAME=PORT,DOMAIN' on the machine of the target");
        }
    }

    /** A document whose new target exists only on this machine becomes a file. */
    private ChangeSet planDocument(
            SavedApplication saved, ObjectNode content, Wanted wanted, List<DocumentEdit> others, Caller caller)
            throws RefusedException {
        // Apart from its container, the file may have no more than a document, which can name no paths of this machine.
        SharedConfigReader.Result read = parse(saved.name(), content.deepCopy().without("container"));
        FileDrafts.refuse(read.problems());
        boolean hasNewTarget = !wanted.flag().target().isEmpty()
                || !targets(read)
                        .equals(saved.document()
                                .map(former -> targets(parse(saved.name(), former)))
                                .orElse(List.of()));
        boolean isLocal = hasNewTarget
                && read.config().staticBackends().stream().anyMatch(this::isLocal)
                && (caller.ownsProcess() || !balancer.orElseThrow().isAlone().getAsBoolean());
        List<DocumentEdit> documents = new ArrayList<>(others);
        if (!isLocal && !content.has("container")) {
            documents.add(documents().plan(saved.seen(), saved.documentKey(), content, wanted.consent()));
            return new ChangeSet(saved.name(), List.of(), documents, wanted.scrutiny());
        }
        requireOwner(caller);
        Optional<ApplicationFile> other = drafts.file(saved.name());
        if (other.isPresent()) {
            throw new RefusedException("it is also defined in " + other.get().path()
                    + "; to use only that file, run: scrimp remove " + QuotedText.forShell(saved.name()));
        }
        FileEdit file = drafts.plan(
                ApplicationFlag.parseChange(saved.name()), content.deepCopy().without(DocumentSchema.LOCAL_TO.name()));
        saved.document().ifPresent(former -> documents.add(saved.deletionOfDocument()));
        return new ChangeSet(saved.name(), List.of(file), documents, Scrutiny.SERVED);
    }

    private static SharedConfigReader.Result parse(String name, ObjectNode content) {
        return SharedConfigReader.read(Map.of(DocumentSchema.STATIC_BACKENDS, Map.of(name, content.toString())));
    }

    private static List<String> targets(SharedConfigReader.Result read) {
        return read.config().staticBackends().stream()
                .map(Application::endpointName)
                .toList();
    }

    private boolean isLocal(Application endpoint) {
        String host = endpoint.host();
        return endpoint.hasPort() && (host == null || drafts.hosts().isLocal(host));
    }

    /** Returns an edit that also turns on automatic certificates, which accepts the terms of the certificate authority. The email may be empty. */
    public ChangeSet withAutomaticCertificates(ChangeSet edit, String email) {
        Configuration seen = documents().store().current();
        var key = new DocumentKey(DocumentSchema.DEFAULTS, SharedConfigReader.ACME);
        ObjectNode acme = DocumentContent.read(seen.content(key).orElse("{}")).put("agree-to-terms", true);
        if (!email.isEmpty()) {
            acme.put("email", email);
        }
        List<DocumentEdit> all = new ArrayList<>(edit.documents());
        all.add(documents().plan(seen, key, acme, Consent.NONE));
        return new ChangeSet(edit.subject(), edit.files(), all, edit.scrutiny());
    }

    /** Prepares the removal of an application's document or file. Returns empty if it has neither. */
    public Optional<ChangeSet> planRemoval(SavedApplication saved, Caller caller) throws RefusedException {
        if (saved.document().isPresent()) {
            return Optional.of(
                    ChangeSet.of(saved.deletionOfDocument(), caller.ownsProcess() ? Scrutiny.SERVED : Scrutiny.VALID));
        }
        Optional<ApplicationFile> file = caller.ownsProcess() ? drafts.file(saved.name()) : Optional.empty();
        return file.isEmpty()
                ? Optional.empty()
                : Optional.of(ChangeSet.of(drafts.planRemoval(saved.name(), file.get()), Scrutiny.SERVED));
    }

    /**
     * Prepares taking the everyday settings from the definition into the override, before the application moves to another
     * machine. That keeps them editable here, and the password hashes out of the command for that machine. Returns empty
     * if they might act differently there; they then move with the definition.
     */
    public Optional<ChangeSet> planSharing(SavedApplication saved) throws RefusedException {
        ObjectNode defined = saved.copyOfKeys();
        ObjectNode shared = defined.deepCopy().retain(SHAREABLE);
        ObjectNode override = saved.override();
        boolean mayInteract = ORDERED.stream().anyMatch(defined::has)
                || Stream.of(
                                SHAREABLE,
                                ORDERED,
                                List.of(FilterSchema.REPLACE.name(), FilterSchema.REMOVE_FILTERS.name()))
                        .flatMap(List::stream)
                        .anyMatch(override::has);
        if (shared.isEmpty() || mayInteract || shared.path("allow").toString().contains("file:")) {
            return Optional.empty();
        }
        override.setAll(shared);
        // Two lists of users are an error, so the override replaces the definition's while both exist. Its entries must
        // not count as copies, which would disappear with the definition's.
        for (String key : EverydayAccess.KEYS.stream().filter(shared::has).toList()) {
            override.withArrayProperty(FilterSchema.REPLACE.name()).add(key);
            override.withObjectProperty(FilterSchema.REPLACED_HASHES.name()).put(key, CopiedEntries.NONE);
        }
        DocumentEdit taking = documents().plan(saved.seen(), saved.overrideKey(), override, Consent.NONE);
        if (saved.file().isEmpty()) {
            DocumentEdit rest =
                    documents().plan(saved.seen(), saved.documentKey(), defined.remove(SHAREABLE), Consent.REMOVED);
            return Optional.of(new ChangeSet(saved.name(), List.of(), List.of(taking, rest), Scrutiny.SERVABLE));
        }
        ObjectNode emptied = Json.object();
        shared.fieldNames().forEachRemaining(emptied::putNull);
        FileEdit rest =
                drafts.plan(ApplicationFlag.parseChange(saved.name()), emptied).with(Consent.REMOVED);
        return Optional.of(new ChangeSet(saved.name(), List.of(rest), List.of(taking), Scrutiny.SERVED));
    }

    /** Prepares the last step of {@link #planSharing}, after which the override replaces nothing. */
    public ChangeSet planEndOfSharing(SavedApplication saved) {
        return ChangeSet.of(
                documents()
                        .plan(
                                saved.seen(),
                                saved.overrideKey(),
                                saved.override().without(FilterSchema.REPLACE.name()),
                                Consent.NONE),
                Scrutiny.VALID);
    }
}
