package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Problems;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the addresses in {@code listen-address} that this machine lacks. Thread-safe. */
final class ListenAddressCheck implements Feature {
    private static final Logger log = LoggerFactory.getLogger(ListenAddressCheck.class);

    private final Supplier<ListenAddresses> addresses;
    private final Problems missing = new Problems();

    ListenAddressCheck(Supplier<ListenAddresses> addresses) {
        this.addresses = addresses;
    }

    @Override
    public void open(FeatureContext context) {
        context.addProblems(missing);
        check();
        context.addCheck(this::check);
        context.addReadinessCheck(() -> addresses.get().areAllMissing(missing.get())
                ? List.of("this machine has none of the addresses in listen-address")
                : List.of());
    }

    private void check() {
        Problems.Change change = missing.set(addresses.get().missing());
        change.begun().forEach(problem -> log.warn("{}: {}", problem.subject(), problem.details()));
        change.ended().forEach(problem -> log.info("resolved: {}", problem.subject()));
    }
}
