package io.scrimplb.app.platform.dnsprovider;

import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * A DNS provider whose API lists records by id and changes them one at a time. New records are added before old ones
 * are deleted, so that a name still resolves halfway through an update.
 */
interface RecordListStore extends ProviderStore {
    /**
     * The records with one name and type.
     *
     * @param path the API path for creating records; append a slash and an id to address an existing record
     * @param changeMethod the HTTP method for updating a record
     * @param body builds the request body for a record with the given value
     */
    record Listing(String path, List<Entry> entries, String changeMethod, Function<String, Record> body) {}

    /**
     * An existing record.
     *
     * @param ttlFits whether the record's TTL needs no update
     */
    record Entry(String id, String value, boolean ttlFits) {}

    JsonApi api();

    /**
     * Lists all records with the given name and type.
     *
     * @param ttlSeconds the desired TTL. Records with another TTL are marked for update
     */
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
