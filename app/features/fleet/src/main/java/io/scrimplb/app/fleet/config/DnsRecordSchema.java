package io.scrimplb.app.fleet.config;

import io.scrimplb.app.fleet.config.DnsConfig.FixedRecord;
import io.scrimplb.app.fleet.config.DnsConfig.RecordType;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.Values;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Declares and validates {@code dns.records}, the extra records that the operator adds to the zone. */
final class DnsRecordSchema {
    private static final Pattern MX = Pattern.compile("([0-9]{1,5}) +(\\S+)");
    private static final Pattern CAA = Pattern.compile("(0|128) +([a-z0-9]{1,15}) +\"?([^\"]+)\"?");

    static final Key<String> NAME = Key.of(
                    "name",
                    NetworkTypes.EXACT_DOMAIN,
                    "Fully qualified name of the record. It must be inside the zone.")
            .mandatory();
    private static final Key<RecordType> TYPE = Key.of(
                    "type", ScalarTypes.choice("type", RecordType.class), "Its type.")
            .mandatory();
    private static final Key<String> VALUE = Key.of(
                    "value",
                    ScalarTypes.TEXT,
                    "Value of the record, such as '0 issue letsencrypt.org' (CAA), a host name (CNAME),"
                            + " '10 mail.example.com' (MX) or unquoted text (TXT).")
            .mandatory();
    static final Key<List<Values>> RECORDS = Key.of(
            "records",
            new ListType<>("records", ObjectType.optional(NAME, TYPE, VALUE)),
            "Additional records in the zone. Configure the same records on all of its name servers.");

    private DnsRecordSchema() {}

    /**
     * Validates the configured DNS records.
     *
     * @param withAddresses the names that already have A or AAAA records, and therefore cannot have a CNAME
     */
    static void check(List<Values> records, Set<String> withAddresses, ProblemList problems) {
        for (Values record : records) {
            record.find(TYPE).ifPresent(type -> {
                try {
                    if (record.find(VALUE).isPresent()) {
                        normal(type, record.need(VALUE));
                    }
                } catch (BadValueException e) {
                    problems.add(record, VALUE, String.valueOf(e.getMessage()));
                }
                if (type == RecordType.CNAME
                        && record.is(NAME, name -> withAddresses.contains(name) || count(records, name) > 1)) {
                    problems.add(record, NAME, "has other records, which DNS does not allow alongside a CNAME");
                }
            });
        }
    }

    private static long count(List<Values> records, String name) {
        return records.stream().filter(record -> record.is(NAME, name::equals)).count();
    }

    static FixedRecord toConfig(Values record) {
        try {
            return new FixedRecord(record.need(NAME), record.need(TYPE), normal(record.need(TYPE), record.need(VALUE)));
        } catch (BadValueException e) {
            throw new IllegalStateException("the record was not checked", e);
        }
    }

    private static String normal(RecordType type, String value) throws BadValueException {
        if (!value.matches("[ -~]+")) {
            throw new BadValueException("must be printable ASCII");
        }
        return switch (type) {
            case TXT -> value;
            case CNAME -> NetworkTypes.EXACT_DOMAIN.parse(value);
            case MX -> {
                Matcher parts = parts(MX, value, "10 mail.example.com");
                yield ScalarTypes.integer(0, 65_535).parse(parts.group(1)) + " "
                        + NetworkTypes.EXACT_DOMAIN.parse(parts.group(2));
            }
            case CAA -> {
                Matcher parts = parts(CAA, value, "0 issue letsencrypt.org");
                yield parts.group(1) + " " + parts.group(2) + " " + parts.group(3);
            }
        };
    }

    private static Matcher parts(Pattern form, String value, String example) throws BadValueException {
        Matcher parts = form.matcher(value);
        if (!parts.matches()) {
            throw new BadValueException("must have the form " + example);
        }
        return parts;
    }
}
