package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Application;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Announcements of a hostile member: large, and different each time. */
public final class HostileAnnouncements {
    /** JSON overhead of an application, and of each of its domains and paths; upper bounds. */
    private static final int APPLICATION_BYTES = 250;

    private static final int TEXT_BYTES = 3;

    private HostileAnnouncements() {}

    /** Up to 500 applications with up to 100 domains and 32 paths, some of them the same as before. */
    public static Application[] applications(Random random) {
        return stream(random).toArray(Application[]::new);
    }

    private static Stream<Application> stream(Random random) {
        int count = 1 + random.nextInt(500);
        int domains = 1 + random.nextInt(100);
        int paths = 1 + random.nextInt(32);
        int names = 1 + random.nextInt(random.nextBoolean() ? 10 : 100_000);
        return IntStream.range(0, count)
                .mapToObj(i -> Application.named(i == 0 ? "shop" : "a" + i + "-" + random.nextInt(names))
                        .withDomains(IntStream.range(0, domains)
                                .mapToObj(d -> d == 0 ? "shop.example.com" : domain(random, names))
                                .distinct()
                                .toList())
                        .withPaths(IntStream.range(0, paths)
                                .mapToObj(p -> "/" + "x".repeat(p))
                                .toList())
                        .withPort(3000)
                        .withWeight(1 + random.nextInt(1000)));
    }

    private static String domain(Random random, int names) {
        String wildcard = random.nextInt(10) == 0 ? "*." : "";
        return wildcard + "h" + random.nextInt(names) + ".z".repeat(random.nextInt(20))
                + (random.nextBoolean() ? ".example.com" : ".example.org");
    }

    /** The first of such applications that fit into a message of this size. */
    public static List<Application> fitting(Random random, int bytes) {
        List<Application> fitting = new ArrayList<>();
        int size = 0;
        // One by one: most would not fit, and making them takes long.
        for (Iterator<Application> all = stream(random).iterator(); all.hasNext(); ) {
            Application application = all.next();
            size += APPLICATION_BYTES + size(application.domains()) + size(application.paths());
            if (size > bytes) {
                break;
            }
            fitting.add(application);
        }
        return fitting;
    }

    private static int size(List<String> texts) {
        return texts.stream().mapToInt(text -> text.length() + TEXT_BYTES).sum();
    }
}
