package io.scrimplb.app.it.access;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.access.Intent.Definition;
import io.scrimplb.app.it.access.Intent.Duty;
import io.scrimplb.app.it.access.Intent.Lock;
import io.scrimplb.app.it.access.Intent.Route;
import io.scrimplb.app.it.access.Intent.Url;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Performs the {@linkplain Step steps} of {@link ProtectionIT} on real processes, and tells the {@link Intent} about them. */
final class Installation implements AutoCloseable {
    private static final String HASH = "$2y$04$qc6TSsua74CcVz/6rreRL.h95vYlfG4PS6MaNjyRDw0.E/ddnUcYW";
    private static final String PASSWORD = "Authorization: Basic YW5uYTpzZWNyZXQ=\r\n";
    private static final String OFFICE = "127.0.0.99";
    private static final String SHARED_DEFAULTS = "defaults/applications";
    private static final List<String> BALANCERS = List.of("lb1", "lb2");
    private static final List<String> MACHINES = List.of("lb1", "backend");

    /** The time between two steps. Changes that take longer overlap with the next step. */
    private static final Duration PACE = Duration.ofMillis(300);

    /** An address that nobody vouches for may be used until a connection to it fails. It stays unused for this long. */
    private static final Duration VACANCY = Duration.ofSeconds(2);

    /** For how long all rules must hold before things count as calm. */
    private static final Duration STEADY = Duration.ofSeconds(1);

    private static final Duration CALM_LIMIT = Duration.ofMillis(Patience.onQuietMachine(45_000));

    private final Intent intent = new Intent();
    private final ContainerHosts containers;
    private final Members members;
    private final Strangers strangers;
    private final Map<String, String> machines = new HashMap<>(Map.of("a", "lb1", "b", "lb1"));

    /** The documents that may be on only one disk, empty if deleted. The operator saves them again if that disk is lost. */
    private final Map<String, Optional<ObjectNode>> unreplicated = new LinkedHashMap<>();

    private final List<String> performed = new ArrayList<>();
    private Instant vacantUntil = Instant.MIN;
    private int renames;

    /** Starts {@code lb1}, and on its machine the containers {@code aa} and {@code bb} of the sites a and b. */
    Installation(Rig rig, Path directory) throws IOException {
        containers = new ContainerHosts(directory, MACHINES);
        members = new Members(rig, directory, containers.hostsFile());
        for (String machine : MACHINES) {
            String section = machine.equals("backend") ? "/backend-config" : "/load-balancer-config";
            members.config(machine).withObject(section + "/docker").put("socket", "unix:" + containers.socket(machine));
        }
        strangers = new Strangers(intent, members.httpPorts());
    }

    /** Performs the steps and lets things calm down. Fails at the first violation of a rule. */
    void run(List<Step> steps) throws Exception {
        start("a");
        start("b");
        members.start("lb1");
        for (Step step : steps) {
            performed.add(Instant.now() + " " + step);
            perform(step);
            strangers.watch(PACE);
        }
        calm();
    }

    /** Returns the steps that have been begun, each with its time. */
    List<String> performed() {
        return performed;
    }

    private void perform(Step step) throws Exception {
        switch (step.word(0)) {
            case "define" -> define(route(step), step.word(3), step.word(4));
            case "protect", "rename", "delete", "override" -> {
                Optional<Definition> present = intent.definition(route(step)).filter(this::isEditable);
                if (present.isPresent()) {
                    change(present.get(), step);
                }
            }
            case "second-password" -> addSecondPassword(route(step), step.word(3));
            case "move" -> move(step.word(1));
            case "default" -> setDefault(step.word(1), step.word(2).equals("on"));
            case "reopen" -> reopen(route(step));
            case "tidy" -> tidy(route(step));
            case "start" -> start(step.word(1));
            case "stop" -> stop(step.word(1));
            case "remove" -> remove(step.word(1));
            case "recreate" -> recreate(step.word(1));
            case "engine" -> containers.setEngine(step.word(1), step.word(2).equals("on"));
            case "resolver" -> containers.setResolver(step.word(1).equals("on"));
            case "terminate", "kill" -> halt(step.word(1), step.word(0).equals("terminate"));
            case "boot" -> boot(step.word(1));
            case "tunnel" -> setTunnel(step.word(1));
            case "invite" -> invite(step.word(1), step.word(2).equals("reachable"));
            case "restore" -> restore(step.word(1));
            case "cut" -> members.links.cut(step.word(1), step.word(2));
            case "repair" -> members.links.repair();
            case "calm" -> calm();
            default -> throw new IllegalArgumentException("unknown step: " + step);
        }
    }

    private static Route route(Step step) {
        return new Route(step.word(1), step.word(2));
    }

    // ---- Applications

    private List<String> runningBalancers() {
        return BALANCERS.stream().filter(members::isRunning).toList();
    }

    private boolean isEditable(Definition definition) {
        return !definition.isInConsole() || !runningBalancers().isEmpty();
    }

    /** Adds an application, or moves it to another kind of source. A container has labels for only one application. */
    private void define(Route route, String form, String protection) throws Exception {
        boolean labelsTaken = labelled(route.site())
                .filter(other -> !other.route().equals(route))
                .isPresent();
        String name = intent.definition(route).map(Definition::name).orElse(firstNameOf(route));
        Definition next =
                definition(route, name, labelsTaken && form.equals("label") ? "file" : form, Optional.empty());
        if (isEditable(next) && intent.definition(route).map(this::isEditable).orElse(true)) {
            replace(withProtection(next, protection));
        }
    }

    private Definition definition(Route route, String name, String form, Optional<Lock> lock) {
        String machine = machines.get(route.site());
        String source = switch (form) {
            case "console" -> "static-backends/" + name;
            case "label" -> machine + " container " + route.site();
            default -> machine + " " + name + ".json";
        };
        return new Definition(route, name, form, source, lock);
    }

    private Definition withProtection(Definition definition, String protection) {
        Optional<Lock> lock = protection.equals("open")
                ? Optional.empty()
                : Optional.of(intent.newLock(definition.route(), protection.equals("whole"), definition.source()));
        return definition(definition.route(), definition.name(), definition.form(), lock);
    }

    private void change(Definition present, Step step) throws Exception {
        switch (step.word(0)) {
            case "protect" -> replace(withProtection(present, step.word(3)));
            case "rename" ->
                replace(definition(
                        present.route(),
                        present.route().site() + "-renamed" + ++renames,
                        present.form(),
                        present.lock().filter(lock -> step.word(3).equals("keeping"))));
            case "override" -> override(present, step.word(3).equals("on"), step.word(4));
            default -> {
                intent.delete(present.route());
                erase(present);
            }
        }
    }

    private void replace(Definition next) throws Exception {
        Optional<Definition> previous = intent.definition(next.route());
        intent.define(next);
        if (previous.isPresent() && !previous.get().source().equals(next.source())) {
            erase(previous.get());
        }
        write(next);
    }

    private void write(Definition definition) throws Exception {
        switch (definition.form()) {
            case "console" -> save(runningBalancers().get(0), definition.source(), Optional.of(keysOf(definition)));
            case "label" -> recreate(definition.route().site());
            default -> Site.replace(fileOf(definition), keysOf(definition).toString());
        }
    }

    private void erase(Definition definition) throws Exception {
        switch (definition.form()) {
            case "console" -> save(runningBalancers().get(0), definition.source(), Optional.empty());
            case "label" -> recreate(definition.route().site());
            default -> Files.delete(fileOf(definition));
        }
    }

    private Path fileOf(Definition definition) {
        String[] place = definition.source().split(" ");
        return members.applications(place[0]).resolve(place[1]);
    }

    private ObjectNode keysOf(Definition definition) {
        Route route = definition.route();
        String container = route.site() + route.site();
        ObjectNode keys = Site.object()
                .put("name", definition.name())
                .put("domains", route.site() + ".test")
                .put("paths", route.prefix())
                .put("queue-timeout", "1s");
        switch (definition.form()) {
            case "file" -> keys.put("container", container).put("port", containers.port);
            case "label" -> keys.put("port", containers.port);
            case "dotted" -> keys.put("address", "http://" + container + ".web:" + containers.port);
            default -> keys.put("address", "http://" + container + ":" + containers.port);
        }
        if (route.prefix().equals("/v1")) {
            keys.put("strip-prefix", true);
        }
        definition.lock().ifPresent(lock -> keys.setAll(filtersOf(lock)));
        return keys;
    }

    private static ObjectNode filtersOf(Lock lock) {
        ObjectNode settings = Site.object();
        ObjectNode filter = settings.putArray("filters").addObject();
        // With forward-password, one password can pass several checks.
        filter.putObject("auth")
                .put("forward-password", true)
                .put("realm", lock.realm())
                .putObject("users")
                .put("anna", HASH);
        if (!lock.whole()) {
            filter.putObject("when").put("paths", lock.route().prefix().equals("/v1") ? "/v1/admin" : "/admin");
        }
        return settings;
    }

    private void save(String balancer, String document, Optional<ObjectNode> content) throws Exception {
        if (content.isPresent()) {
            members.call(balancer, "PUT", "config/" + document, content.get().toString());
        } else {
            // This load balancer may not have the document yet.
            if (members.send(balancer, "DELETE", "config/" + document, "").statusCode() >= 300) {
                unreplicated.put(document, content);
                return;
            }
        }
        unreplicated.put(document, content);
    }

    /** Sets or removes a password in the console. The load balancer that acknowledges a password must enforce it. */
    private void override(Definition definition, boolean on, String balancer) throws Exception {
        String document = Intent.overrideOf(definition.name());
        if (!members.isRunning(balancer) || intent.hasLockFrom(document) == on) {
            return;
        }
        if (!on) {
            intent.openLocksFrom(document);
            save(balancer, document, Optional.empty());
            return;
        }
        boolean served = isOk(definition, List.of(members.status(balancer)));
        Lock lock = intent.newLock(definition.route(), true, document);
        intent.add(lock);
        save(balancer, document, Optional.of(filtersOf(lock)));
        for (Url url : served ? intent.urlsOf(definition.route()) : List.<Url>of()) {
            intent.enforced(balancer, new Duty(lock.realm(), url));
            strangers.visit(balancer, members.httpPorts().get(balancer), url);
        }
    }

    /** Tries to give an application with a password a second list of users, which would lock out the users of both. */
    private void addSecondPassword(Route route, String balancer) throws Exception {
        Optional<Definition> locked =
                intent.definition(route).filter(definition -> definition.lock().isPresent());
        if (locked.isEmpty()) {
            return;
        }
        calm();
        if (members.isRunning(balancer) && isOk(locked.get(), List.of(members.status(balancer)))) {
            String document = Intent.overrideOf(locked.get().name());
            String content = Site.object().put("password", "bob:" + HASH).toString();
            var response = members.send(balancer, "PUT", "config/" + document, content);
            if (!response.body().contains("two passwords")) {
                throw new AssertionError("rule 3: " + document + " got a second list of users: " + response.body());
            }
        }
    }

    /** Protects all applications, by an allow list in the file of {@code lb1} or by a password in the console. */
    private void setDefault(String place, boolean on) throws Exception {
        if (intent.hasLockFrom(place) == on
                || (place.equals("console") && runningBalancers().isEmpty())) {
            return;
        }
        intent.openLocksFrom(place);
        Lock lock = place.equals("console")
                ? intent.newLock(Intent.EVERYWHERE, true, place)
                : new Lock(Strangers.ALLOW_LIST, Intent.EVERYWHERE, true, Set.of(place));
        if (on) {
            intent.add(lock);
        }
        if (place.equals("console")) {
            save(
                    runningBalancers().get(0),
                    SHARED_DEFAULTS,
                    Optional.of(filtersOf(lock)).filter(filters -> on));
            return;
        }
        var filters = members.config("lb1").withObject("/load-balancer-config").putArray("filters");
        if (on) {
            filters.addObject().put("allow", OFFICE);
        }
        members.reload("lb1");
    }

    private void reopen(Route route) throws Exception {
        if (members.isRunning("lb1")) {
            intent.reopen(route);
            String url = "http://" + route.site() + ".test" + route.prefix();
            members.send(
                    "lb1", "POST", "reopenings", Site.object().put("route", url).toString());
        }
    }

    /** Runs {@code scrimp remove} for the first name of an application that has been renamed or deleted. That opens nothing. */
    private void tidy(Route route) throws Exception {
        String name = firstNameOf(route);
        if (members.isRunning("lb1")
                && intent.definitions().stream().map(Definition::name).noneMatch(name::equals)) {
            members.send("lb1", "DELETE", "local-applications/" + name, "");
        }
    }

    private static String firstNameOf(Route route) {
        return route.site()
                + (route.prefix().equals("/") ? "-root" : route.prefix().replace("/", "-"));
    }

    // ---- Containers

    private Optional<Definition> labelled(String site) {
        return intent.definitions().stream()
                .filter(definition -> definition.route().site().equals(site)
                        && definition.form().equals("label"))
                .findFirst();
    }

    private void start(String site) throws IOException {
        if (containers.isRunning(site + site)) {
            return;
        }
        if (!containers.exists(site + site)) {
            List<String> labels = new ArrayList<>();
            labelled(site)
                    .ifPresent(definition -> keysOf(definition)
                            .properties()
                            .forEach(key -> labels.add("scrimp." + key.getKey() + "="
                                    + (key.getValue().isArray()
                                            ? key.getValue()
                                            : key.getValue().asText()))));
            containers.create(site + site, machines.get(site), labels);
        }
        if (vacantUntil.isAfter(Instant.now())) {
            strangers.watch(Duration.between(Instant.now(), vacantUntil));
        }
        strangers.during(() -> containers.start(site + site));
    }

    private void stop(String site) throws IOException {
        String machine = machines.get(site);
        if (!containers.hasEngine(machine) || !members.isRunning(machine) || members.links.isAnyCut()) {
            vacantUntil = Instant.now().plus(VACANCY);
        }
        containers.stop(site + site);
    }

    private void remove(String site) throws IOException {
        stop(site);
        containers.remove(site + site);
    }

    private void recreate(String site) throws IOException {
        remove(site);
        start(site);
    }

    /** Moves a container and its application files to the other machine. */
    private void move(String site) throws Exception {
        if (!members.isInstalled("backend")) {
            if (!members.isRunning("lb1") || members.links.isAnyCut()) {
                return;
            }
            members.invite("backend", "lb1");
            members.start("backend");
        }
        remove(site);
        machines.put(site, MACHINES.get(1 - MACHINES.indexOf(machines.get(site))));
        for (Definition before : intent.definitions()) {
            if (before.route().site().equals(site) && !before.isInConsole()) {
                Definition moved = definition(before.route(), before.name(), before.form(), before.lock());
                if (before.form().equals("label")) {
                    intent.define(moved);
                } else {
                    replace(moved);
                }
            }
        }
        start(site);
    }

    // ---- Members

    /** The first time that a load balancer stops, the operator makes a backup. */
    private void halt(String member, boolean cleanly) throws Exception {
        boolean wasRunning = members.isRunning(member);
        members.stop(member, cleanly);
        if (wasRunning && BALANCERS.contains(member) && !members.hasBackup(member)) {
            members.backUp(member);
            intent.copyDuties(member, member + " backup");
        }
    }

    private void boot(String member) throws IOException {
        if (members.isInstalled(member) && !members.isRunning(member)) {
            members.start(member);
        }
    }

    private void setTunnel(String mode) throws Exception {
        members.config("backend").withObject("/backend-config").put("tunnel", mode);
        members.stop("backend", true);
        boot("backend");
    }

    /** Adds a load balancer, or wipes it and invites it again. If it is not reachable, only its invitation gets through. */
    private void invite(String balancer, boolean reachable) throws Exception {
        String inviter = BALANCERS.get(1 - BALANCERS.indexOf(balancer));
        if (!members.isRunning(inviter) || members.links.isCut(inviter, balancer)) {
            return;
        }
        members.wipe(balancer);
        intent.copyDuties(inviter, balancer);
        saveAgain(inviter);
        members.invite(balancer, inviter);
        if (!reachable) {
            members.links.cut(inviter, balancer);
            members.links.spareNextConnectionOf(balancer);
        }
        members.start(balancer);
        // It makes its first clients wait. What matters is how it answers them in the end.
        strangers.visit(balancer, members.httpPorts().get(balancer), Intent.URLS.get(0));
    }

    private void restore(String balancer) throws Exception {
        if (members.hasBackup(balancer)) {
            members.restore(balancer);
            intent.copyDuties(balancer + " backup", balancer);
            members.start(balancer);
            saveAgain(balancer);
        }
    }

    private void saveAgain(String balancer) throws Exception {
        for (String document : List.copyOf(unreplicated.keySet())) {
            save(balancer, document, unreplicated.get(document));
        }
    }

    // ---- Calm

    /** Brings everything back except stopped containers, and waits until all four rules hold. */
    private void calm() throws Exception {
        members.links.repair();
        containers.setResolver(true);
        for (String machine : MACHINES) {
            containers.setEngine(machine, true);
        }
        for (String member : List.of("lb1", "lb2", "backend")) {
            boot(member);
        }
        Instant limit = Instant.now().plus(CALM_LIMIT);
        Instant since = Instant.now();
        while (Instant.now().isBefore(since.plus(STEADY))) {
            strangers.watch(PACE);
            Optional<String> complaint = complaint();
            if (complaint.isPresent()) {
                since = Instant.now();
                if (since.isAfter(limit)) {
                    throw new AssertionError(complaint.get());
                }
            }
        }
        intent.calmed(runningBalancers());
        if (runningBalancers().size() > 1) {
            unreplicated.clear();
        }
    }

    private Optional<String> complaint() throws Exception {
        List<JsonNode> statuses = new ArrayList<>();
        long expected =
                Stream.of("lb1", "lb2", "backend").filter(members::isRunning).count();
        for (String balancer : runningBalancers()) {
            JsonNode status = members.status(balancer);
            statuses.add(status);
            if (elements(status.path("members"))
                            .filter(member -> !member.toString().contains("\"away\""))
                            .count()
                    != expected) {
                return Optional.of("the members do not find each other: " + status);
            }
        }
        for (Definition definition : intent.definitions()) {
            boolean ok = isOk(definition, statuses);
            Url url = new Url(
                    definition.route().site(), definition.route().prefix().replaceFirst("/$", "") + "/x");
            for (String balancer : ok ? runningBalancers() : List.<String>of()) {
                Optional<Reply> reply = Strangers.get(members.httpPorts().get(balancer), url, OFFICE, PASSWORD);
                if (!reply.map(Reply::body).equals(Optional.of(url.site() + url.site() + " " + url.forwarded()))) {
                    return Optional.of("rule 3: " + url + " is ok, but its user gets " + reply + " at " + balancer
                            + ": " + statuses);
                }
            }
            boolean exists = !definition.form().equals("label") || containers.exists(url.site() + url.site());
            if (!ok && exists && !isNamed(definition, statuses)) {
                return Optional.of("rule 4: no problem names " + definition.name() + ": " + statuses);
            }
        }
        return Intent.URLS.parallelStream()
                .flatMap(url -> exposure(url).stream())
                .findFirst();
    }

    private Optional<String> exposure(Url url) {
        for (String balancer : runningBalancers()) {
            Optional<Reply> page = strangers
                    .visit(balancer, members.httpPorts().get(balancer), url)
                    .filter(reply -> reply.status() == 200);
            boolean foreign = page.isPresent() && !Strangers.isFromOwnOrigin(url, page.get());
            if (foreign || (page.isPresent() && intent.isProtected(url, runningBalancers()))) {
                return Optional.of("rule %d: %s at %s keeps giving a stranger '%s'"
                        .formatted(foreign ? 2 : 1, url, balancer, page.get().body()));
            }
        }
        return Optional.empty();
    }

    /** As in {@code scrimp status}, an application is ok if it has an endpoint, and no load balancer has a problem with it. */
    private static boolean isOk(Definition definition, List<JsonNode> statuses) {
        return statuses.stream()
                        .anyMatch(status -> !Admin.endpoints(status, definition.name(), false)
                                .isEmpty())
                && problems(statuses)
                        .noneMatch(
                                problem -> problem.at("/subject/name").asText().equals(definition.name()));
    }

    private static boolean isNamed(Definition definition, List<JsonNode> statuses) {
        String name = "(?s).*(?<![\\w.-])" + definition.name() + "(?![\\w.-]).*";
        return problems(statuses)
                .anyMatch(problem -> problem.at("/subject/name").asText().equals(definition.name())
                        || problem.path("message").asText().matches(name));
    }

    private static Stream<JsonNode> problems(List<JsonNode> statuses) {
        return statuses.stream().flatMap(status -> elements(status.path("problems")));
    }

    private static Stream<JsonNode> elements(JsonNode array) {
        return array.valueStream();
    }

    @Override
    public void close() throws IOException {
        strangers.close();
        members.close();
        containers.close();
    }
}
