package io.scrimplb.app.platform.metrics;

/**
 * Example values of the metrics of a feature module, from which the page {@code metrics.md} is generated. An implementation is a
 * public class in the tests of its module, and its name ends in {@code MetricSamples}.
 */
public interface MetricSamples {
    /** Makes every metric of the module appear, with every value of the labels that have only a few. */
    void addTo(Metrics metrics);
}
