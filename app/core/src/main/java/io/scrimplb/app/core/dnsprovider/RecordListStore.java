package io.scrimplb.app.core.dnsprovider;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** An API that lists records with their ids, and changes one at a time. So new records are added before old ones go. */
interface RecordListStore extends ProviderStore {
    /**
     * The records of one name and type.
     *
     * @param path where records are created; with a slash and an id, where one is changed
     * @param changeMethod the HTTP method that changes a record
     * @param body describes a record with this value
     */
    record Listing(String path, List<Entry> entries, String changeMethod, Function<String, JsonNode> body) {}

    /** @param ttlFits whether the TTL can stay as it is */
    record Entry(String id, String value, boolean ttlFits) {}

    JsonApi api();

    /** @param ttlSeconds the TTL that the records should have */
    Listing list(String zone, String name, String type, long ttlSeconds) throws IOException;

    @Override
    default void replace(RecordSet wanted) throws IOException {
        Listing listing = list(wanted.zone(), wanted.name(), wanted.type(), wanted.ttlSeconds());
        Set<InetAddress> present = new HashSet<>();
        List<Entry> obsolete = new ArrayList<>();
        for (Entry entry : listing.entries()) {
            Optional<InetAddress> address = wanted.find(entry.value());
            if (address.isEmpty() || !present.add(address.get())) {
                obsolete.add(entry);
            } else if (!entry.ttlFits()) {
                api().send(
                                listing.changeMethod(),
                                listing.path() + "/" + entry.id(),
                                listing.body().apply(address.get().getHostAddress()));
            }
        }
        for (InetAddress address : wanted.addresses()) {
            if (!present.contains(address)) {
                api().send("POST", listing.path(), listing.body().apply(address.getHostAddress()));
            }
        }
        for (Entry entry : obsolete) {
            api().send("DELETE", listing.path() + "/" + entry.id(), null);
        }
    }

    @Override
    default void add(TxtRecord record) throws IOException {
        Listing listing = list(record.zone(), record.name(), "TXT", minTtlSeconds());
        if (listing.entries().stream().noneMatch(entry -> record.hasValue(entry.value()))) {
            api().send("POST", listing.path(), listing.body().apply(record.value()));
        }
    }

    @Override
    default void remove(TxtRecord record) throws IOException {
        Listing listing = list(record.zone(), record.name(), "TXT", minTtlSeconds());
        for (Entry entry : listing.entries()) {
            if (record.hasValue(entry.value())) {
                api().send("DELETE", listing.path() + "/" + entry.id(), null);
            }
        }
    }
}
