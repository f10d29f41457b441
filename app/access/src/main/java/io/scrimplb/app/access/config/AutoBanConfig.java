package io.scrimplb.app.access.config;

import io.scrimplb.membership.AddressRange;
import java.time.Duration;
import java.util.List;

/**
 * When failed logins lead to a ban.
 *
 * @param failures so many in quick succession cause a ban; at least 2
 * @param period time in which as many failures are forgiven
 * @param duration length of the ban
 * @param except clients whose failures do not count
 */
public record AutoBanConfig(int failures, Duration period, Duration duration, List<AddressRange> except) {
    public AutoBanConfig {
        except = List.copyOf(except);
    }
}
