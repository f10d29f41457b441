package io.scrimplb.app.platform.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The meters of one process. Value sources are called on every scrape, on any thread, and must not block. Labels are
 * passed as alternating names and values. Thread-safe.
 *
 * <p>Micrometer is not loaded until the first scrape, because it costs 2 MB and a third of the startup time, and many
 * processes are never scraped.
 */
public final class Metrics implements AutoCloseable {
    /** The content type of {@link #scrape}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    /**
     * The name and help text shared by all series of a metric.
     *
     * @param name the Prometheus name, such as {@code process_cpu_seconds_total}
     */
    public record Descriptor(String name, String help) {}

    private record Series(Descriptor metric, List<String> labels) {}

    /**
     * The callbacks that register meters with Micrometer. They stay in this list after they have run, to keep the
     * meters' value sources from being garbage collected. Micrometer holds only weak references to those sources.
     */
    private final List<Consumer<PrometheusMeterRegistry>> binders = new CopyOnWriteArrayList<>();

    private final Map<Series, LongAdder> counters = new ConcurrentHashMap<>();

    // Guarded by this, as are the following fields.
    private final List<Runnable> beforeScrape = new ArrayList<>();
    private int bound;
    private @Nullable PrometheusMeterRegistry registry;
    private @Nullable JvmGcMetrics garbageCollection;

    /** Adds any kind of meter. The binder runs once, at the next scrape. */
    public void bind(Consumer<PrometheusMeterRegistry> binder) {
        binders.add(binder);
    }

    /** Adds one series of a gauge. */
    public void addGauge(Descriptor metric, Supplier<Number> source, String... labels) {
        bind(meters -> Gauge.builder(metric.name(), source)
                .description(metric.help())
                .tags(labels)
                .register(meters));
    }

    /**
     * Adds a gauge with a changing set of series.
     *
     * @param source supplies the gauge value for each label value; at most a few hundred entries
     */
    public void addGauges(Descriptor metric, String label, Supplier<Map<String, ? extends Number>> source) {
        bind(meters -> {
            MultiGauge gauge =
                    MultiGauge.builder(metric.name()).description(metric.help()).register(meters);
            beforeScrape.add(() -> {
                List<MultiGauge.Row<?>> rows = new ArrayList<>();
                source.get().forEach((key, value) -> rows.add(MultiGauge.Row.of(Tags.of(label, key), value)));
                gauge.register(rows, true);
            });
        });
    }

    /** Adds one series of a counter. The source's value must never decrease. */
    public void addCounter(Descriptor metric, Supplier<Number> source, String... labels) {
        bind(meters -> FunctionCounter.builder(
                        metric.name(), source, count -> count.get().doubleValue())
                .description(metric.help())
                .tags(labels)
                .register(meters));
    }

    /** Returns the adder for one series of a counter, registering the series on the first call. */
    public LongAdder addCounter(Descriptor metric, String... labels) {
        return counters.computeIfAbsent(new Series(metric, List.of(labels)), series -> {
            LongAdder count = new LongAdder();
            addCounter(metric, count::sum, labels);
            return count;
        });
    }

    /** Returns the registry after binding any new meters. The first call loads Micrometer. */
    private PrometheusMeterRegistry registry() {
        PrometheusMeterRegistry meters = registry;
        if (meters == null) {
            meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new JvmMemoryMetrics().bindTo(meters);
            new JvmThreadMetrics().bindTo(meters);
            ProcessMetrics.register(this);
            garbageCollection = new JvmGcMetrics();
            garbageCollection.bindTo(meters);
            registry = meters;
        }
        // Register the meters added since the last scrape. The loop index is a field, so that after an OutOfMemoryError
        // the next scrape resumes where this one failed.
        for (; bound < binders.size(); bound++) {
            binders.get(bound).accept(meters);
        }
        return meters;
    }

    /** Writes all metrics in the text format of Prometheus. Simultaneous scrapes wait for each other. */
    public synchronized void scrape(OutputStream out) throws IOException {
        PrometheusMeterRegistry meters = registry();
        beforeScrape.forEach(Runnable::run);
        meters.scrape(out, CONTENT_TYPE);
    }

    @Override
    public synchronized void close() {
        if (garbageCollection != null) {
            garbageCollection.close();
        }
        if (registry != null) {
            registry.close();
        }
    }
}
