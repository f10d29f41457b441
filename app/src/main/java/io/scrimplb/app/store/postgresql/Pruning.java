package io.scrimplb.app.store.postgresql;

import io.scrimplb.app.store.ConfigurationRules;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Shortens the change log. The database cannot do that by itself: only this program knows which revision is valid, and so in force.
 */
public final class Pruning {
    private Pruning() {}

    /**
     * Deletes the revisions that were replaced some days ago or earlier. A document keeps its latest revision, and all of them
     * while the latest one is not valid. Others may read and write meanwhile.
     *
     * @param owner a connection of the role that owns the tables. Close it after an exception
     * @param keepDays 0 or more
     * @return how many revisions were deleted
     */
    public static long prune(Connection owner, ConfigurationRules rules, int keepDays) throws SQLException {
        Mirror checked = new ChangeLog(rules).readFirst(owner, Mirror.EMPTY);
        Object[] refused = checked.entries().stream()
                .filter(entry -> entry.refusal().isPresent())
                .map(entry -> entry.key().toString())
                .toArray();
        // Later changes were not checked. If one is not valid, the revision before it is still needed.
        try (PreparedStatement delete = ChangeLog.prepare(
                owner,
                "DELETE FROM scrimp.changes c USING (SELECT kind, name, max(number) AS number FROM scrimp.changes"
                        + " WHERE serial <= ? AND now() - changed_at >= make_interval(days => ?) GROUP BY kind, name) kept"
                        + " WHERE (c.kind, c.name) = (kept.kind, kept.name) AND c.number < kept.number"
                        + " AND c.kind || '/' || c.name <> ALL (?)",
                checked.serial(),
                keepDays,
                owner.createArrayOf("text", refused))) {
            return delete.executeLargeUpdate();
        }
    }
}
