/**
 * The request log, which keeps a week of requests on disk.
 *
 * <p>{@link RequestLogs} receives each finished request once, and passes it to the access log and to the {@link
 * RequestStore}. There, the {@link RequestSampler} decides whether it is stored. A stored request has a <i>weight</i>: the
 * number of similar requests that it stands for. So the counts stay right when a site is too busy to store everything,
 * and when {@link Thinning} makes room.
 *
 * <p>Event loops only encode requests into the {@link RecentBlocks} in memory. A worker appends those to the {@link
 * RequestFiles}. There is no index: a {@link LogQuery} reads the blocks of its period, and feeds a {@link Listing} or a
 * {@link Tally}. {@link Block} describes the format.
 */
@NullMarked
package io.scrimplb.app.monitoring.requests;

import org.jspecify.annotations.NullMarked;
