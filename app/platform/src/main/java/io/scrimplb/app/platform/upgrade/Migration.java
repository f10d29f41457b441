package io.scrimplb.app.platform.upgrade;

/**
 * Converts the files of one role from one format version to the next.
 *
 * <p>The changes reach the disk one file at a time, in the order in which they were made, and the process may die after
 * any of them. The migration then runs again, so it must leave converted records as they are. It also leaves the
 * records that it cannot read, which their reader will report.
 */
@FunctionalInterface
interface Migration {
    void convert(StateFiles files);
}
