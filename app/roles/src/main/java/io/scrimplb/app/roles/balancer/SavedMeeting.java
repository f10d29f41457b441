package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.routing.planner.KnownDefinitions;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What lets the wait of a {@link FirstMeeting} outlast a restart.
 *
 * @param acquaintances the cluster addresses of the load balancers that are no strangers. The roster has the strangers too
 * @param definitions the {@linkplain KnownDefinitions#keys keys} of the definitions that stay in service
 * @param holders the strangers that have said that they have protection tables, which have not arrived
 */
record SavedMeeting(List<String> acquaintances, List<String> definitions, List<Stranger> holders) {

    /** A load balancer, over its restarts. */
    record Stranger(String name, String address) {
        /** Stands for the holders in a file that cannot be read. */
        private static final Stranger UNKNOWN = new Stranger("another load balancer", "");

        static Stranger of(Member member) {
            return new Stranger(member.name(), AddressText.of(member.address()));
        }

        /** A load balancer may return with another address, or with another name. */
        boolean mayBe(Stranger other) {
            return equals(UNKNOWN) || name.equals(other.name) || address.equals(other.address);
        }
    }

    /** The file, which exists only during a wait. All methods but {@link #path} block. */
    static final class File {
        private static final String NAME = "first-meeting.json";
        private static final Logger log = LoggerFactory.getLogger(SavedMeeting.class);

        private final StateDirectory directory;

        File(StateDirectory state) {
            this.directory = state.below(SavedStates.DIRECTORY);
        }

        Path path() {
            return directory.path().resolve(NAME);
        }

        /** A file that cannot be read stands for a wait in which nothing is served. */
        Optional<SavedMeeting> read() {
            if (!Files.exists(path())) {
                return Optional.empty();
            }
            try {
                return Optional.of(Codec.of(SavedMeeting.class)
                        .decoder()
                        .decode(directory.read(NAME).orElseThrow()));
            } catch (IOException | RuntimeException e) {
                log.warn("{} cannot be read, so all routes wait for the settings of another load balancer", path());
                return Optional.of(new SavedMeeting(List.of(), List.of(), List.of(Stranger.UNKNOWN)));
            }
        }

        /** Returns false if the directory cannot be written, which {@link SavedStates} reports. */
        boolean write(SavedMeeting meeting) {
            try {
                directory.write(NAME, Codec.of(SavedMeeting.class).encoder().apply(meeting));
                return true;
            } catch (IOException e) {
                log.debug("{} cannot be written: {}", path(), IoErrorText.text(e));
                return false;
            }
        }

        void delete() {
            try {
                if (Files.exists(path())) {
                    directory.delete(NAME);
                }
            } catch (IOException e) {
                log.warn(
                        "{} cannot be deleted, so new routes wait again after a restart: {}",
                        path(),
                        IoErrorText.text(e));
            }
        }
    }
}
