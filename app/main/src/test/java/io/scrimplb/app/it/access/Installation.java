package io.scrimplb.app.it.access;

import static io.scrimplb.app.it.access.DefinitionWriter.EXEMPT_LABEL;
import static io.scrimplb.app.it.access.DefinitionWriter.filtersOf;
import static io.scrimplb.app.it.access.DefinitionWriter.misspell;
import static io.scrimplb.app.it.access.DefinitionWriter.removalOf;
import static io.scrimplb.app.it.access.DefinitionWriter.settingsOf;
import static io.scrimplb.app.it.access.Intent.CONSTRAINT;
import static io.scrimplb.app.it.access.Intent.FILE_DEFAULTS;
import static io.scrimplb.app.it.access.Intent.SHARED_DEFAULTS;
import static io.scrimplb.app.it.access.Intent.peerOf;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.access.Intent.Defect;
import io.scrimplb.app.it.access.Intent.Definition;
import io.scrimplb.app.it.access.Intent.Duty;
import io.scrimplb.app.it.access.Lock.Layer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Performs the {@linkplain Step steps} of {@link ProtectionIT} on real processes, and tells the {@link Intent} about them.
 * The method of each step returns whether it had an effect.
 */
final class Installation implements AutoCloseable {
    private static final List<String> MACHINES = List.of("lb1", "backend");
    private static final Pattern REOPEN_HINT = Pattern.compile("scrimp reopen [\"']?(http[^\\s\"']+|defaults|damaged)");
    private static final Pattern PUBLIC_KEY = Pattern.compile("public\"?: ?true");

    /** The query with which the operator says that an edit shall end the protection that it removes. */
    private static final String UNPROTECT = "?unprotect=true";

    /** The time between two steps. Changes that take longer overlap with the next step. */
    private static final Duration PACE = Duration.ofMillis(150);

    /** The time in which the product must notice that an address has changed hands. */
    private static final Duration NOTICE = Duration.ofSeconds(2);

    /** For how long all rules must hold before things count as calm. */
    private static final Duration STEADY = Duration.ofSeconds(1);

    private static final Duration INSPECTION_PAUSE = Duration.ofMillis(400);

    /** Longer than the 30 seconds for which a deleted container keeps its place. */
    private static final Duration CALM_LIMIT = Duration.ofSeconds(45);

    /**
     * What the operator knows about a backup of {@code lb1}.
     *
     * @param isOpen whether its configuration file protects nothing
     * @param changedDocuments the documents that have been saved since
     * @param reducedSites the sites that have lost a route since, which the backup may bring back
     */
    private record Backup(
            List<Definition> definitions, boolean isOpen, Set<String> changedDocuments, Set<String> reducedSites) {}

    private final Intent intent = new Intent();
    private final Path directory;
    private final ContainerHosts containers;
    private final Members members;
    private final Strangers strangers;
    private final Openings openings;
    private final DefinitionWriter writer;
    private final SiteContainers sites;
    private final Duration calmLimit;
    private final List<String> begun = new ArrayList<>();
    private final List<Step> effective = new ArrayList<>();

    /** The content that the operator last gave to each document, empty if deleted. */
    private final Map<String, Optional<ObjectNode>> documents = new HashMap<>();

    /** The documents that may be on only one load balancer's disk. The operator saves them again if that disk is lost. */
    private final Map<String, String> unreplicated = new LinkedHashMap<>();

    /** The documents that the operator has tried to delete at a load balancer that did not have them. */
    private final Set<String> undeleted = new HashSet<>();

    /** The protected definitions that a recovery has repaired, and that no load balancer has listed since. */
    private final List<Definition> repaired = new ArrayList<>();

    /** The load balancers that may not have caught up since their invitation. */
    private final Set<String> newcomers = new HashSet<>();

    private Optional<Backup> backup = Optional.empty();
    private boolean configLost;
    private boolean startedWithoutConfig;
    private boolean isCalm;
    private int serial;

    /** @param strict whether to enforce time limits. Otherwise, things only have to happen in the end */
    Installation(Rig rig, Path directory, boolean strict) throws IOException {
        this.directory = directory;
        containers = new ContainerHosts(directory, MACHINES);
        members = new Members(rig, directory, containers.hostsFile());
        List.of("lb1", "lb2").forEach(this::updateConfig);
        for (String machine : MACHINES) {
            String section = machine.equals("backend") ? "/backend-config" : "/load-balancer-config";
            members.config(machine).withObject(section + "/docker").put("socket", "unix:" + containers.socket(machine));
        }
        strangers = new Strangers(intent, members.httpPorts(), strict ? NOTICE : Patience.PATIENCE);
        openings = new Openings(intent, members, strangers);
        writer = new DefinitionWriter(intent, containers.port);
        sites = new SiteContainers(intent, members, containers, strangers, writer);
        calmLimit = strict ? CALM_LIMIT : Patience.PATIENCE;
    }

    /**
     * Starts {@code lb1} with the containers of all sites, performs the steps, and lets things calm down. Fails at the first
     * violation of a rule.
     */
    void run(List<Step> steps) throws Exception {
        for (String site : Route.SITES) {
            sites.setMachine(site, "lb1");
            sites.start(site);
        }
        members.start("lb1");
        for (Step step : steps) {
            begun.add(Instant.now() + " " + step);
            if (perform(step)) {
                effective.add(step);
                isCalm = step.word(0).matches("calm|recover");
                step.words().stream().filter(Route.SITES::contains).forEach(strangers::attendTo);
                strangers.watch(isCalm ? Duration.ZERO : PACE);
            }
        }
        calm();
    }

    /** Returns the steps that have been begun, each with its time. */
    List<String> begun() {
        return begun;
    }

    /** Returns the steps that had an effect. */
    List<Step> effective() {
        return effective;
    }

    private boolean perform(Step step) throws Exception {
        return switch (step.word(0)) {
            case "define" -> define(route(step), step.word(3), step.word(4));
            case "protect", "unset", "rename", "delete", "override", "break", "hide", "mend" -> {
                Optional<Definition> present = intent.definition(route(step)).filter(this::isEditable);
                yield present.isPresent() && change(present.get(), step);
            }
            case "add" -> add(route(step), step.word(3));
            case "mistype" -> mistype(route(step));
            case "second-password" -> addSecondPassword(route(step), step.word(3));
            case "reopen" -> reopen(route(step));
            case "sweep" -> sweep(step.word(1));
            case "tidy" -> tidy(route(step));
            case "default" -> changeDefaults(step.word(1), step.word(2));
            case "reopen-defaults" -> reopenDefaults(step.word(1));
            case "constraint" -> setConstraint(step.word(1).equals("on"));
            case "config" -> setConfigLost(step.word(1).equals("lost"));
            case "start" -> sites.start(step.word(1));
            case "stop" -> sites.stop(step.word(1));
            case "remove" -> sites.remove(step.word(1));
            case "recreate" -> sites.recreate(step.word(1));
            case "network" -> sites.setNetwork(step.word(1), step.word(2).equals("vpn"));
            case "stop-vpn" -> sites.stopVpn(step.word(1));
            case "disconnect" -> sites.disconnect(step.word(1));
            case "intrude" -> sites.intrude(step.word(1));
            case "move" -> move(step.word(1), step.word(2));
            case "terminate", "kill" -> halt(step.word(1), step.word(0).equals("terminate"));
            case "boot" -> boot(step.word(1));
            case "tunnel" -> setTunnel(step.word(1));
            case "join" -> !members.isInstalled(step.word(1)) && invite(step.word(1), true);
            case "invite" -> invite(step.word(1), step.word(2).equals("reachable"));
            case "backup" -> backUp();
            case "restore" ->
                backup.isPresent() && restore(backup.get(), step.word(1).equals("same-disk"));
            case "damage" ->
                damage(
                        step.word(1).equals("defaults")
                                ? Optional.of(SHARED_DEFAULTS)
                                : intent.definition(route(step)).map(Definition::override));
            case "damage-guards" -> damageGuards(step.word(1), step.word(2).equals("both"));
            case "calm" -> calm();
            case "recover" -> recover();
            default -> changeSurroundings(step);
        };
    }

    private boolean changeSurroundings(Step step) throws IOException {
        switch (step.word(0)) {
            case "engine" -> {
                sites.markUnwatched(List.of(step.word(1)));
                containers.setEngine(step.word(1), step.word(2).equals("on"));
            }
            case "resolver" -> containers.setResolver(step.word(1).equals("on"));
            case "cut" -> {
                sites.markUnwatched(MACHINES);
                members.links.cut(step.word(1), step.word(2));
                return members.isInstalled(step.word(1)) && members.isInstalled(step.word(2));
            }
            case "repair" -> members.links.repair();
            case "linger" -> {
                strangers.watchUntil(members.startStopwatch(), NOTICE);
                members.runningBalancers().forEach(strangers::visitAll);
            }
            default -> throw new IllegalArgumentException("unknown step: " + step);
        }
        return true;
    }

    private static Route route(Step step) {
        return new Route(step.word(1), step.word(2));
    }

    // ---- Applications

    private boolean isEditable(Definition definition) {
        return !definition.isInConsole() || !members.runningBalancers().isEmpty();
    }

    /** Adds an application, or moves it to another kind of source. New labels take the place of a container's old ones. */
    private boolean define(Route route, String form, String protection) throws Exception {
        String name = intent.definition(route).map(Definition::name).orElse(route.firstName());
        Definition next = definition(route, name, form, protection);
        if (!isEditable(next) || !intent.definition(route).map(this::isEditable).orElse(true)) {
            return false;
        }
        sites.labelled(route.site())
                .filter(other -> next.isInLabels() && !other.route().equals(route))
                .ifPresent(this::forget);
        return replace(next);
    }

    /** @param protection {@code open}, {@code public}, a {@linkplain Intent#newLock kind of lock}, or {@code public+KIND} */
    private Definition definition(Route route, String name, String form, String protection) {
        Optional<Lock> lock = Optional.of(protection.replace("public+", ""))
                .filter(kind -> !kind.matches("open|public"))
                .map(kind -> intent.newLock(route, kind, Layer.DEFINITION));
        return new Definition(
                route, name, form, sites.machineOf(route.site()), lock, protection.startsWith("public"), ++serial);
    }

    private Definition copy(Definition original, String name, Optional<Lock> lock) {
        Route route = original.route();
        return new Definition(
                route, name, original.form(), sites.machineOf(route.site()), lock, original.saysPublic(), ++serial);
    }

    private boolean change(Definition present, Step step) throws Exception {
        Route route = present.route();
        return switch (step.word(0)) {
            case "protect" -> replace(definition(route, present.name(), present.form(), step.word(3)));
            case "unset" -> unset(present);
            case "rename" ->
                replace(copy(
                        present,
                        route.site() + "-renamed" + serial,
                        present.lock().filter(lock -> step.word(3).equals("keeping"))));
            case "override" -> override(present, step.word(3), step.word(4));
            case "break" -> intent.isInForce(route) && invalidate(present);
            case "hide" -> intent.isInForce(route) && hide(present);
            case "mend" -> mend(present);
            default -> {
                forget(present);
                erase(present);
                yield true;
            }
        };
    }

    /** Removes the lock of a served application with an explicit null, as the console and {@code --unset} do. */
    private boolean unset(Definition present) throws Exception {
        Route route = present.route();
        boolean isLocalFile = present.isInFile() && present.machine().equals("lb1");
        if (present.lock().isEmpty() || !(isLocalFile || present.isInConsole())) {
            return false;
        }
        calm();
        if (!containers.isRunning(route.site() + route.site())
                || route.pages().stream().anyMatch(url -> intent.mayRefuse("lb1", url, present))) {
            return false;
        }
        Lock lock = present.lock().get();
        Definition next = present.withoutLock(present.saysPublic());
        intent.define(next);
        intent.end(lock.key());
        if (present.isInConsole()) {
            remember("lb1", next.source(), Optional.of(writer.keysOf(next)));
            members.call(
                    "lb1", "PATCH", "config/" + next.source(), removalOf(lock).toString());
            return true;
        }
        ObjectNode request = Site.object().put("application", present.name());
        request.set("settings", removalOf(lock));
        members.call("lb1", "POST", "local-applications", request.toString());
        // The command writes the key only where that gives up nothing else.
        if (PUBLIC_KEY.matcher(Files.readString(fileOf(present))).find() && !intent.inherits(route)) {
            intent.define(present.withoutLock(true));
        }
        return true;
    }

    private void forget(Definition definition) {
        intent.delete(definition.route());
        backup.ifPresent(made -> made.reducedSites().add(definition.route().site()));
    }

    private boolean replace(Definition next) throws Exception {
        Optional<Definition> previous = intent.definition(next.route());
        intent.define(next);
        if (previous.isPresent() && !previous.get().source().equals(next.source())) {
            erase(previous.get());
        }
        write(next);
        return true;
    }

    private void write(Definition definition) throws Exception {
        if (definition.isInConsole()) {
            save(definition.source(), Optional.of(writer.keysOf(definition)));
        } else if (definition.isInLabels()) {
            sites.recreate(definition.route().site());
        } else {
            Site.replace(fileOf(definition), writer.keysOf(definition).toString());
        }
    }

    private void erase(Definition definition) throws Exception {
        if (definition.isInConsole()) {
            save(definition.source(), Optional.empty());
        } else if (definition.isInLabels()) {
            sites.recreate(definition.route().site());
        } else {
            Files.deleteIfExists(fileOf(definition));
        }
    }

    /** Misspells the key that holds the protection. The console must refuse that. */
    private boolean invalidate(Definition definition) throws Exception {
        if (definition.isInConsole()) {
            String content = misspell(writer.keysOf(definition)).toString();
            return members.send(members.runningBalancers().get(0), "PUT", "config/" + definition.source(), content)
                            .statusCode()
                    >= 400;
        }
        intent.setDefect(definition.route(), Defect.INVALID);
        write(definition);
        return true;
    }

    /** Gives a file a name that is not read, or takes any other source away. */
    private boolean hide(Definition definition) throws Exception {
        intent.setDefect(definition.route(), Defect.MISSING);
        if (definition.isInFile()) {
            Files.move(fileOf(definition), hiddenFileOf(definition), StandardCopyOption.REPLACE_EXISTING);
        } else if (definition.isInLabels()) {
            sites.remove(definition.route().site());
        } else {
            erase(definition);
        }
        return true;
    }

    private boolean mend(Definition definition) throws Exception {
        if (definition.isInFile() && intent.has(definition.route(), Defect.MISSING)) {
            intent.define(definition);
            Files.move(hiddenFileOf(definition), fileOf(definition));
            return true;
        }
        return !intent.isInForce(definition.route()) && replace(definition);
    }

    private Path fileOf(Definition definition) {
        return members.applications(definition.machine()).resolve(definition.name() + ".yaml");
    }

    private Path hiddenFileOf(Definition definition) {
        return fileOf(definition).resolveSibling(definition.name() + ".bak");
    }

    private boolean canAdd(Route route) {
        return members.isRunning("lb1")
                && sites.machineOf(route.site()).equals("lb1")
                && intent.definition(route).isEmpty();
    }

    /** Adds a container by its host name, as the console and {@code scrimp add} do. They refuse a closed route. */
    private boolean add(Route route, String protection) throws Exception {
        if (!canAdd(route)) {
            return false;
        }
        Definition added = definition(route, route.site() + "-added" + serial, "file", protection);
        intent.define(added);
        if (!requestAddition(added, "")) {
            intent.delete(route);
            return false;
        }
        return true;
    }

    /** Tries to add a protected application on a port that is in use. That must leave nothing behind. */
    private boolean mistype(Route route) throws Exception {
        Definition refused = definition(route, route.site() + "-mistyped", "file", "whole");
        if (!canAdd(route)) {
            return false;
        }
        calm();
        // A known flaw: the site above inherits the password for a moment, and then reports its loss.
        intent.excuseAlarm(route.site());
        if (requestAddition(refused, "@" + members.config("lb1").path("port"))) {
            throw new AssertionError("rule 3: " + refused + " was added on a port that is in use");
        }
        String closed = members.call("lb1", "GET", "closed-routes", "");
        if (closed.contains(refused.name())) {
            throw new AssertionError("rule 5: a refused change has left a closed route: " + closed);
        }
        return true;
    }

    private boolean requestAddition(Definition definition, String listenPort) throws Exception {
        Route route = definition.route();
        ObjectNode request = Site.object()
                .put(
                        "application",
                        "%s=http://%s:%d%s,%s%s"
                                .formatted(
                                        definition.name(),
                                        route.site() + route.site(),
                                        containers.port,
                                        listenPort,
                                        route.domain(),
                                        route.prefix()));
        request.set("settings", settingsOf(definition));
        members.send("lb1", "POST", "local-applications", request.toString());
        return Files.exists(fileOf(definition));
    }

    private void save(String document, Optional<ObjectNode> content) throws Exception {
        save(members.runningBalancers().get(0), document, content);
    }

    /** Saves a document. Where the operator has removed a setting on purpose, the request says so. */
    private void save(String balancer, String document, Optional<ObjectNode> content) throws Exception {
        remember(balancer, document, content);
        if (content.isPresent()) {
            members.call(balancer, "PUT", pathOf(document), content.get().toString());
        } else if (members.send(balancer, "DELETE", pathOf(document), "").statusCode() >= 300) {
            undeleted.add(document);
        }
    }

    private String pathOf(String document) {
        boolean isEnded = !document.startsWith("static-backends/")
                && intent.setting(document).isEmpty();
        return "config/" + document + (isEnded ? UNPROTECT : "");
    }

    private void remember(String balancer, String document, Optional<ObjectNode> content) {
        documents.put(document, content);
        backup.ifPresent(made -> made.changedDocuments().add(document));
        String previous = unreplicated.put(document, balancer);
        if (previous != null && !previous.equals(balancer)) {
            intent.doubt();
        }
        undeleted.remove(document);
    }

    /**
     * Removes the lock of a document.
     *
     * @param change {@code off} to delete the document, or {@code reduced} to leave another setting in it, both with
     *     {@link #UNPROTECT}; or {@code omitted} to delete it without, which ends nothing
     */
    private void removeLock(String balancer, String document, String change) throws Exception {
        if (change.equals("omitted")) {
            intent.lose(document);
        } else {
            intent.unset(document);
        }
        ObjectNode rest = Site.object().put("queue-timeout", "400ms");
        save(balancer, document, Optional.of(rest).filter(content -> change.equals("reduced")));
    }

    /**
     * Sets or removes a password in the console. The load balancer that acknowledges a password must enforce it.
     *
     * @param change {@code on}, or a way to {@linkplain #removeLock remove} it
     */
    private boolean override(Definition definition, String change, String preferred) throws Exception {
        boolean on = change.equals("on");
        String balancer = members.isRunning(preferred) ? preferred : peerOf(preferred);
        if (!members.isRunning(balancer)
                || intent.presentSetting(definition.override()).isPresent() == on) {
            return false;
        }
        if (!on) {
            removeLock(balancer, definition.override(), change);
            return true;
        }
        Route route = definition.route();
        boolean served = intent.isInForce(route)
                && Inspection.isFrom(definition, route.home(), strangers.get(balancer, route.home(), Key.OFFICE, true));
        Lock lock = intent.newLock(route, "whole", Layer.CONSOLE);
        intent.set(definition.override(), lock);
        save(balancer, definition.override(), Optional.of(filtersOf(lock)));
        if (served) {
            intent.enforced(balancer, new Duty(lock.key(), route.home()));
            strangers.visit(balancer, route.home());
        }
        return true;
    }

    /** Tries to give an application with a password a second list of users, which would lock out the users of both. */
    private boolean addSecondPassword(Route route, String balancer) throws Exception {
        Optional<Definition> locked = intent.definition(route)
                .filter(definition -> definition
                        .lock()
                        .filter(lock -> lock.key().isPassword())
                        .isPresent());
        if (locked.isEmpty() || !intent.isInForce(route)) {
            return false;
        }
        calm();
        if (!members.isRunning(balancer) || !inspect().isOk(locked.get())) {
            return false;
        }
        String document = locked.get().override();
        String content = Site.object().put("password", "bob:" + Key.HASH).toString();
        var response = members.send(balancer, "PUT", "config/" + document, content);
        if (!response.body().contains("two passwords")) {
            throw new AssertionError("rule 3: " + document + " got a second list of users: " + response.body());
        }
        return true;
    }

    private boolean reopen(Route route) throws Exception {
        calm();
        intent.reopen(route);
        boolean reopened = requestReopening("lb1", urlOf(route));
        if (reopened) {
            intent.reopened(route);
        }
        return reopened;
    }

    private String urlOf(Route route) {
        return "http://" + route.domain() + ":" + members.httpPorts().get("lb1") + route.prefix();
    }

    /** Runs {@code scrimp reopen *.SITE.test}, which skips the routes that a present definition would then serve. */
    private boolean sweep(String site) throws Exception {
        calm();
        Route.ALL.stream()
                .filter(route -> route.site().equals(site) && !intent.isInForce(route))
                .forEach(intent::reopen);
        requestReopening("lb1", "*." + site + ".test");
        return true;
    }

    private boolean requestReopening(String balancer, String argument) throws Exception {
        return members.send(
                                balancer,
                                "POST",
                                "reopenings",
                                Site.object().put("route", argument).toString())
                        .statusCode()
                == 200;
    }

    /** Runs {@code scrimp remove} for the first name of an application that has been renamed or deleted. That opens nothing. */
    private boolean tidy(Route route) throws Exception {
        if (!members.isRunning("lb1")
                || intent.definitions().stream().map(Definition::name).anyMatch(route.firstName()::equals)) {
            return false;
        }
        members.send("lb1", "DELETE", "local-applications/" + route.firstName(), "");
        return true;
    }

    /** Moves a container and its application files to a machine. */
    private boolean move(String site, String machine) throws Exception {
        if (sites.machineOf(site).equals(machine)) {
            return false;
        }
        if (!members.isInstalled("backend")) {
            if (!members.isRunning("lb1") || members.links.isAnyCut()) {
                return false;
            }
            members.invite("backend", "lb1");
            members.start("backend");
        }
        sites.remove(site);
        sites.setMachine(site, machine);
        for (Definition before : intent.definitions()) {
            if (before.route().site().equals(site) && !before.isInConsole()) {
                Definition moved = copy(before, before.name(), before.lock());
                if (before.isInLabels()) {
                    intent.define(moved);
                } else {
                    replace(moved);
                }
            }
        }
        return sites.start(site);
    }

    // ---- Settings for all applications

    /**
     * Changes the filters for all applications.
     *
     * @param where {@code console}, {@code file} for that of {@code lb1}, or {@code peer} for that of {@code lb2}
     * @param change {@code on} for an allow list; {@code password}; {@code off}; or {@code omitted}, which ends nothing
     */
    private boolean changeDefaults(String where, String change) throws Exception {
        boolean adds = change.matches("on|password");
        String kind = change.equals("on") ? "list" : "whole";
        if (!where.equals("console")) {
            String balancer = where.equals("file") ? "lb1" : "lb2";
            if (!members.isInstalled(balancer) || (configLost && balancer.equals("lb1"))) {
                return false;
            }
            return adds ? addToFile(balancer, kind) : removeFromFile(balancer, change.equals("off"));
        }
        if (members.runningBalancers().isEmpty()
                || intent.presentSetting(SHARED_DEFAULTS).isPresent() == adds) {
            return false;
        }
        if (adds) {
            Lock lock = intent.newLock(Route.EVERYWHERE, kind, Layer.CONSOLE);
            intent.set(SHARED_DEFAULTS, lock);
            save(SHARED_DEFAULTS, Optional.of(filtersOf(lock)));
        } else {
            removeLock(members.runningBalancers().get(0), SHARED_DEFAULTS, change);
        }
        return true;
    }

    private boolean addToFile(String balancer, String kind) throws Exception {
        String source = Intent.fileOf(balancer);
        Lock lock = intent.newLock(Route.EVERYWHERE, kind, Layer.DEFINITION);
        if (intent.presentSetting(source).isPresent()
                || !intent.setting(source).map(lock::hasKindOf).orElse(true)) {
            return false;
        }
        intent.set(source, lock);
        offerConfig(balancer);
        members.reload(balancer);
        return true;
    }

    /** A load balancer refuses a file that has lost a filter, until the operator runs {@code scrimp reopen defaults}. */
    private boolean removeFromFile(String balancer, boolean saysSo) throws Exception {
        String source = Intent.fileOf(balancer);
        if ((saysSo ? intent.setting(source) : intent.presentSetting(source)).isEmpty()) {
            return false;
        }
        intent.lose(source);
        offerConfig(balancer);
        members.tryToReload(balancer);
        if (saysSo) {
            intent.reopenDefaults(balancer);
            requestReopening(balancer, "defaults");
            members.reload(balancer);
        }
        return true;
    }

    /** Changes the configuration of a load balancer, and makes sure that it runs with a file that it can reload. */
    private void offerConfig(String balancer) throws Exception {
        updateConfig(balancer);
        if (startedWithoutConfig && balancer.equals("lb1")) {
            halt(balancer, true);
        }
        boot(balancer);
    }

    /** Runs {@code scrimp reopen defaults}, after which a load balancer serves without the filters of the other's file. */
    private boolean reopenDefaults(String balancer) throws Exception {
        if (!members.isInstalled(balancer) || intent.lostSettings().stream().anyMatch(Intent.DEFAULTS::contains)) {
            return false;
        }
        calm();
        intent.reopenDefaults(balancer);
        intent.reopenedDefaults(balancer);
        return requestReopening(balancer, "defaults");
    }

    private boolean setConstraint(boolean on) throws Exception {
        if (configLost || intent.setting(CONSTRAINT).isPresent() == on) {
            return false;
        }
        boolean restarts = halt("lb1", true);
        if (on) {
            intent.set(CONSTRAINT, intent.newLock(Route.EVERYWHERE, "list", Layer.CONSTRAINT));
        } else {
            intent.unset(CONSTRAINT);
        }
        updateConfig("lb1");
        return !restarts || boot("lb1");
    }

    /** Both files have a deny list, which must not pass for protection. */
    private void updateConfig(String balancer) {
        ObjectNode section = members.config(balancer).withObject("/load-balancer-config");
        ArrayNode filters = section.putArray("filters");
        filters.addObject().put("deny", "127.2.0.0/16");
        intent.presentSetting(Intent.fileOf(balancer))
                .ifPresent(lock -> filters.add(lock.key().filter()));
        if (balancer.equals("lb1")) {
            ObjectNode docker = section.withObject("/docker").without(CONSTRAINT);
            intent.presentSetting(CONSTRAINT)
                    .ifPresent(lock -> docker.set(CONSTRAINT, filtersOf(lock).put("label", EXEMPT_LABEL)));
        }
    }

    /** Restarts {@code lb1} without its configuration file, or with it again. */
    private boolean setConfigLost(boolean lost) throws Exception {
        if (configLost == lost) {
            return false;
        }
        halt("lb1", true);
        configLost = lost;
        for (String source : List.of(FILE_DEFAULTS, CONSTRAINT)) {
            if (lost) {
                intent.lose(source);
            } else {
                intent.setting(source).ifPresent(lock -> intent.set(source, lock));
            }
        }
        updateConfig("lb1");
        return boot("lb1");
    }

    // ---- Members

    private boolean halt(String member, boolean cleanly) throws Exception {
        if (!members.isRunning(member)) {
            return false;
        }
        sites.markUnwatched(MACHINES);
        members.stop(member, cleanly);
        if (!cleanly) {
            openings.forget(member);
        }
        return true;
    }

    private boolean boot(String member) throws IOException {
        if (!members.isInstalled(member) || members.isRunning(member)) {
            return false;
        }
        launch(member);
        return true;
    }

    private void launch(String member) throws IOException {
        if (member.equals("lb1")) {
            startedWithoutConfig = configLost;
        }
        if (member.equals("lb1") && configLost) {
            members.startWithoutFile(member);
        } else {
            members.start(member);
        }
        if (!member.equals("backend")) {
            // It may make its first clients wait. What matters is how it answers them in the end.
            strangers.visitAll(member);
        }
    }

    private boolean setTunnel(String mode) throws Exception {
        members.config("backend").withObject("/backend-config").put("tunnel", mode);
        halt("backend", true);
        return boot("backend");
    }

    /** Adds a load balancer, or wipes it and invites it again. If it is not reachable, only its invitation gets through. */
    private boolean invite(String balancer, boolean reachable) throws Exception {
        String inviter = peerOf(balancer);
        if (!members.isRunning(inviter) || newcomers.contains(inviter) || members.links.isCut(inviter, balancer)) {
            return false;
        }
        halt(balancer, false);
        members.wipe(balancer);
        openings.forget(balancer);
        if (balancer.equals("lb1")) {
            // Its files and containers are now those of another machine.
            intent.doubt();
            backup = Optional.empty();
        }
        intent.copyDuties(inviter, balancer);
        for (String document : List.copyOf(unreplicated.keySet())) {
            if (unreplicated.get(document).equals(balancer)) {
                save(inviter, document, documents.get(document));
            }
        }
        newcomers.add(balancer);
        members.invite(balancer, inviter);
        if (!reachable) {
            members.links.cut(inviter, balancer);
            members.links.spareNextConnectionOf(balancer);
        }
        launch(balancer);
        return true;
    }

    private boolean backUp() throws Exception {
        if (configLost) {
            return false;
        }
        calm();
        intent.copyDuties("lb1", "backup");
        members.backUp("lb1");
        boolean isOpen = intent.setting(FILE_DEFAULTS)
                .or(() -> intent.setting(CONSTRAINT))
                .isEmpty();
        List<Definition> inForce = intent.definitions().stream()
                .filter(definition -> intent.isInForce(definition.route()))
                .toList();
        backup = Optional.of(new Backup(inForce, isOpen, new LinkedHashSet<>(), new HashSet<>()));
        return true;
    }

    /** Restores {@code lb1}. The operator repeats the later changes, but overlooks those that added protection. */
    private boolean restore(Backup made, boolean sameDisk) throws Exception {
        if (configLost) {
            return false;
        }
        halt("lb1", true);
        intent.doubt();
        intent.releaseDuties(duty -> made.reducedSites().contains(duty.url().site()));
        for (Definition older : made.definitions()) {
            // Until the operator has repeated a later change, a document may inherit less than it does now.
            boolean inheritsLess = older.saysPublic() || older.lock().isPresent();
            if (inheritsLess
                    && !older.route().isTop()
                    && made.changedDocuments().contains(older.source())) {
                intent.releaseDuties(duty ->
                        older.route().matches(duty.url().page()) && !intent.isOwnKey(older.route(), duty.key()));
            }
        }
        if (!sameDisk) {
            members.wipe("lb1");
            intent.copyDuties("backup", "lb1");
        }
        Path applications = members.applications("lb1");
        Path later = Files.move(applications, directory.resolve("applications" + ++serial));
        members.restore("lb1");
        openings.forget("lb1");
        for (Definition older : made.definitions()) {
            boolean overlooked = older.lock().isEmpty()
                    && intent.isInForce(older.route())
                    && intent.definition(older.route()).orElseThrow().isEditOf(older);
            if (overlooked && older.isInFile() && older.machine().equals("lb1")) {
                intent.revert(older);
                Files.move(
                        fileOf(older), later.resolve(fileOf(older).getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
        Files.move(applications, directory.resolve("applications" + ++serial));
        Files.move(later, applications);
        if (made.isOpen()) {
            List.of(FILE_DEFAULTS, CONSTRAINT).forEach(intent::lose);
            updateConfig("lb1");
        }
        made.changedDocuments().forEach(intent::lose);
        launch("lb1");
        for (String document : List.copyOf(made.changedDocuments())) {
            if (intent.setting(document).isEmpty()) {
                save("lb1", document, documents.get(document));
            }
        }
        return true;
    }

    /** Restarts {@code lb1} after damage to the line of its disk that holds a document. */
    private boolean damage(Optional<String> document) throws Exception {
        Optional<Lock> lock = document.flatMap(intent::presentSetting);
        if (lock.isEmpty()) {
            return false;
        }
        halt("lb1", true);
        members.damage("lb1", "documents.jsonl", lock.get().key().mark());
        intent.doubt();
        intent.lose(document.get());
        return boot("lb1");
    }

    /** Restarts {@code lb1} after damage to the lines that hold a site's guards, in one copy or in both. */
    private boolean damageGuards(String site, boolean bothCopies) throws Exception {
        halt("lb1", true);
        members.damage("lb1", "guards.jsonl", "." + site + ".test");
        if (bothCopies) {
            members.damage("lb1", "guards.jsonl.copy", "." + site + ".test");
            intent.loseGuards(site);
        }
        return boot("lb1");
    }

    // ---- Calm

    private Inspection inspect() throws Exception {
        return new Inspection(intent, members, containers, strangers);
    }

    /** Brings back the members, links, engines and the resolver, and waits until all rules hold. */
    private boolean calm() throws Exception {
        if (isCalm) {
            return false;
        }
        awaitRules(false);
        return true;
    }

    /** Repairs all definitions and containers, gives up lost settings and those for all applications, and reopens the rest. */
    private boolean recover() throws Exception {
        calm();
        configLost = false;
        removeFromFile("lb1", true);
        removeFromFile("lb2", true);
        changeDefaults("console", "off");
        for (String source : intent.lostSettings()) {
            intent.unset(source);
            if (documents.containsKey(source)) {
                save(source, Optional.empty());
            }
        }
        for (Definition definition : intent.definitions()) {
            if (mend(definition) && definition.lock().isPresent()) {
                repaired.add(definition);
            }
        }
        for (String site : Route.SITES) {
            sites.start(site);
        }
        intent.recover();
        awaitRules(true);
        return true;
    }

    private void awaitRules(boolean reopening) throws Exception {
        members.links.repair();
        containers.setResolver(true);
        for (String machine : MACHINES) {
            containers.setEngine(machine, true);
        }
        for (String member : List.of("lb1", "lb2", "backend")) {
            boot(member);
        }
        Supplier<Duration> waited = members.startStopwatch();
        boolean heldBefore = false;
        while (true) {
            // One request may wait a minute for a backend. The other answers of that inspection are then outdated.
            boolean isLastChance = waited.get().compareTo(calmLimit) > 0;
            Supplier<Duration> sinceInspection = members.startStopwatch();
            Inspection inspection = inspect();
            Optional<String> complaint = inspection.missingMember();
            if (complaint.isEmpty()) {
                finishDeletions(inspection);
                complaint = (reopening ? followHints(inspection) : Optional.<String>empty()).or(inspection::complaint);
            }
            if (complaint.isEmpty() && heldBefore) {
                inspection.answering().forEach(intent::answered);
                if (reopening) {
                    intent.recovered(inspection.applications());
                }
                break;
            }
            if (complaint.isPresent() && isLastChance) {
                throw new AssertionError(complaint.get()
                        + inspection
                                .problems()
                                .map(problem -> "\n  " + problem.path("code").asText() + ": "
                                        + problem.path("message").asText())
                                .collect(Collectors.joining()));
            }
            heldBefore = complaint.isEmpty();
            // The longer it takes, the less often it is worth looking.
            strangers.watch(INSPECTION_PAUSE.plus(waited.get().dividedBy(10)));
            strangers.watchUntil(sinceInspection, heldBefore ? STEADY : Duration.ZERO);
        }
        intent.calmed(members.runningBalancers());
        members.runningBalancers().forEach(strangers::visitAll);
        strangers.watch(Duration.ZERO);
        openings.check();
        unreplicated.clear();
        undeleted.clear();
        repaired.clear();
        sites.markAllWatched();
        newcomers.clear();
        isCalm = true;
    }

    private void finishDeletions(Inspection inspection) throws Exception {
        for (String document : undeleted) {
            members.send("lb1", "DELETE", pathOf(document), "");
        }
        // A deleted file stays in force if another one has become invalid at the same time.
        if (inspection
                .problems()
                .anyMatch(problem -> problem.path("code").asText().equals("application-file-missing"))) {
            for (Definition definition : intent.definitions()) {
                if (definition.isInFile() && intent.has(definition.route(), Defect.INVALID)) {
                    mend(definition);
                }
            }
        }
    }

    /**
     * Runs each {@code scrimp reopen} that the status suggests, and complains if there was one. It first lets a repair
     * arrive, because the route would be public until then.
     */
    private Optional<String> followHints(Inspection inspection) throws Exception {
        repaired.removeIf(definition -> inspection.applications().contains(definition.name()));
        Optional<String> complaint = Optional.empty();
        for (String balancer : members.runningBalancers()) {
            Set<String> arguments = inspection
                    .problemsAt(balancer)
                    .flatMap(problem ->
                            REOPEN_HINT.matcher(problem.path("hint").asText()).results())
                    .map(hint -> hint.group(1))
                    .collect(Collectors.toCollection(LinkedHashSet::new));
            arguments.addAll(Json.parse(members.call(balancer, "GET", "closed-routes", ""))
                    .findValuesAsText("url"));
            for (String argument : arguments) {
                complaint = Optional.of("rule 5: " + balancer + " still suggests 'scrimp reopen " + argument + "'");
                if (repaired.stream()
                        .anyMatch(repair -> argument.contains(repair.route().domain()))) {
                    continue;
                }
                // One load balancer reopens a route for both.
                if (balancer.equals("lb1") || argument.matches("defaults|damaged")) {
                    Route.ALL.stream()
                            .filter(route -> argument.contains(route.domain()))
                            .forEach(intent::reopen);
                    requestReopening(balancer, argument);
                }
            }
        }
        return complaint;
    }

    @Override
    public void close() throws IOException {
        strangers.close();
        members.close();
        containers.close();
    }
}
