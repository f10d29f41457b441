package io.scrimplb.proxy.health;

import java.util.HashSet;
import java.util.Set;

/**
 * Compares the visitors whom an application has recently left without an answer with those whom it has answered. Older
 * counts fade with each round. Not thread-safe.
 */
final class StrandedVisitors {
    private static final double FADING = 0.75;

    /** All is forgotten after this many rounds without a stranded visitor. An alert has been sent by then. */
    private static final int CALM_ROUNDS = 8;

    /** "Hardly any" is at most one in five. */
    private static final int RARITY = 4;

    /** With fewer clients, one of them may just be impatient or hostile. */
    private static final int CROWD = 3;

    private final Set<Long> patientClients = new HashSet<>();
    private double stranded;
    private double patient;
    private double answered;

    /** The answers that may come from a status page. They count only against a crowd, which nothing else confirms. */
    private double doubtful;

    private int calmRounds;

    void addStranded(long client, boolean wasPatient) {
        stranded++;
        calmRounds = 0;
        patient += wasPatient ? 1 : 0;
        if (wasPatient && patientClients.size() < CROWD) {
            patientClients.add(client);
        }
    }

    void addAnswered() {
        if (stranded > 0) {
            answered++;
        }
    }

    void addDoubtful() {
        if (stranded > 0) {
            doubtful++;
        }
    }

    boolean isEmpty() {
        return stranded == 0;
    }

    /** Returns whether visitors are stranded, and hardly any are answered. */
    boolean prevail() {
        return stranded > 0 && answered * RARITY <= stranded;
    }

    /**
     * Like {@link #prevail}, for the patient visitors alone, who must come from several clients.
     *
     * @param waiting the requests that still wait. Among many long polls, a few closed tabs mean nothing
     */
    boolean areCrowd(int waiting) {
        return patientClients.size() == CROWD
                && (answered + doubtful) * RARITY <= patient
                && patient * RARITY >= waiting;
    }

    void fade() {
        boolean matters = prevail() && ++calmRounds < CALM_ROUNDS;
        stranded *= FADING;
        patient *= FADING;
        answered *= FADING;
        doubtful *= FADING;
        if (!matters) {
            clear();
        }
    }

    void clear() {
        stranded = 0;
        patient = 0;
        answered = 0;
        doubtful = 0;
        patientClients.clear();
    }
}
