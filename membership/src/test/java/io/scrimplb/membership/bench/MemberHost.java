package io.scrimplb.membership.bench;

import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MembershipSpec;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.jgroups.JGroupsMembership;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.Credentials;
import io.scrimplb.membership.trust.TestCredentials;
import io.scrimplb.seed.Seed;
import io.scrimplb.seed.SeedProvider;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A process with one or more members. Reads commands from standard input, one per line, and writes every change of
 * every view to standard output. Ends when standard input closes, so that nothing is left over if the benchmark dies.
 *
 * <pre>
 * secret TEXT                          for the members that are started after this
 * start ROLE NAME ADDRESS PORT SEEDS   SEEDS: HOST:PORT,…
 * leave NAME
 * </pre>
 */
final class MemberHost {
    private static final String CLUSTER = "bench";

    private final Map<String, Membership> members = new ConcurrentHashMap<>();
    private final PrintStream out;
    private String secret = "";

    private MemberHost(PrintStream out) {
        this.out = out;
    }

    public static void main(String[] args) throws IOException {
        MemberHost host = new MemberHost(new PrintStream(System.out, false, StandardCharsets.UTF_8));
        host.say("ready");
        try (BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                host.obey(line.split(" "));
            }
        } finally {
            // No goodbyes. There is a command for them.
            Runtime.getRuntime().halt(0);
        }
    }

    private void obey(String[] order) {
        switch (order[0]) {
            case "secret" -> secret = order[1];
            case "start" -> inBackground(() -> start(order));
            case "leave" -> inBackground(() -> members.remove(order[1]).close());
            default -> throw new IllegalArgumentException(String.join(" ", order));
        }
    }

    private interface Deed {
        void run() throws Exception;
    }

    private void inBackground(Deed deed) {
        Thread thread = new Thread(() -> {
            try {
                deed.run();
            } catch (Exception e) {
                say("failed " + e);
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private void start(String[] order) throws Exception {
        Role role = Role.valueOf(order[1]);
        String name = order[2];
        MembershipSpec spec = new MembershipSpec(
                CLUSTER, role, name, InetAddress.getByName(order[3]), Integer.parseInt(order[4]), 0, null, 0);
        List<Seed> seeds =
                Arrays.stream(order[5].split(",")).map(s -> Seed.parse(s, 0)).toList();
        Credentials credentials = secret.isEmpty() ? null : TestCredentials.of(ClusterSecret.parse(secret, false));
        Membership member = JGroupsMembership.start(spec, credentials, new FixedSeeds(seeds), new ViewWriter(name));
        members.put(name, member);
        if (role == Role.BACKEND) {
            member.announce(announcement(name));
        }
    }

    private static MemberDocument announcement(String name) {
        return new MemberDocument(1, name.repeat(100));
    }

    private void say(String line) {
        synchronized (out) {
            out.println(line);
            out.flush();
        }
    }

    /**
     * Writes {@code view NANOS OBSERVER COORDINATOR +NAME … -NAME …}. The time is that of the machine's monotonic
     * clock.
     */
    private final class ViewWriter implements MembershipEvents {
        private final String observer;
        private Set<String> before = new HashSet<>();
        private String coordinatorBefore = "";
        private final Map<String, Boolean> announced = new HashMap<>();

        ViewWriter(String observer) {
            this.observer = observer;
        }

        @Override
        public void viewChanged(ClusterView view) {
            long now = System.nanoTime();
            Set<String> names = new HashSet<>();
            view.members().forEach(member -> names.add(member.name()));
            List<String> changes = new ArrayList<>();
            names.stream().filter(name -> !before.contains(name)).forEach(name -> changes.add("+" + name));
            before.stream().filter(name -> !names.contains(name)).forEach(name -> changes.add("-" + name));
            before = names;
            String coordinator = view.members().get(0).name();
            if (!changes.isEmpty() || !coordinator.equals(coordinatorBefore)) {
                coordinatorBefore = coordinator;
                changes.addAll(0, List.of("view", Long.toString(now), observer, coordinator));
                say(String.join(" ", changes));
            }
        }

        @Override
        public void documentChanged(Member member, MemberDocument announcement, MemberFacts facts) {
            if (announced.put(member.name(), true) == null) {
                say("told " + System.nanoTime() + " " + observer + " " + member.name());
            }
        }
    }

    /** Like {@code provider: manual}. */
    private record FixedSeeds(List<Seed> seeds) implements SeedProvider {
        @Override
        public String type() {
            return "manual";
        }

        @Override
        public String location() {
            return "the bench's arguments";
        }
    }
}
