package io.scrimplb.app.monitoring.report;

import java.util.List;

/**
 * A query for the traffic and usage of the named applications.
 *
 * @param whole whether to include all domains and endpoints, and to bypass the cached status
 */
record OverviewQuery(HistorySpan span, boolean whole, List<String> names) {}
