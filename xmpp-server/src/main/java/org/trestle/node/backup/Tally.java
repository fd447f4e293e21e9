package org.trestle.node.backup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.TablesImage;
import org.trestle.xmpp.feature.muc.maintenance.RoomBackup;

/** Summarizes the changes that a rollback would make, so that the operator can confirm them. */
final class Tally {
    /** The maximum number of names listed per category. */
    private static final int TOLD = 5;

    private static final Map<String, String> KINDS = kinds();
    private static final String OTHERS = "other settings";

    private final TablesImage now;
    private final Map<String, Counts> counts = new LinkedHashMap<>();

    private static Map<String, String> kinds() {
        Map<String, String> kinds = new LinkedHashMap<>();
        kinds.put(Kinds.ACCOUNTS, "users");
        kinds.put("callbridges", "call bridges");
        kinds.put("operators", "administrators");
        kinds.put("domains", "domains");
        kinds.put("of-account.rosters", "rosters");
        kinds.put(RoomBackup.ROOMS, "persistent rooms");
        kinds.put("turn-users", "TURN users");
        kinds.put("turn-keys", "TURN keys");
        return kinds;
    }

    private static final class Counts {
        private final List<String> going = new ArrayList<>();
        private int go;
        private int come;
        private int change;

        String words() {
            List<String> words = new ArrayList<>();
            if (go > 0) {
                words.add(go + " removed (" + String.join(", ", going) + (go > going.size() ? ", …" : "") + ")");
            }
            if (come > 0) {
                words.add(come + " restored");
            }
            if (change > 0) {
                words.add(change + " changed back");
            }
            return String.join(", ", words);
        }
    }

    Tally(TablesImage now) {
        this.now = now;
        KINDS.values().forEach(kind -> counts.put(kind, new Counts()));
        counts.put(OTHERS, new Counts());
    }

    void take(Change.Op op) {
        if (Kinds.isRunning(op.table()) && Kinds.owner(op.table(), op.key()).isEmpty()) {
            return; // Tombstones and room history only accompany a change that is counted.
        }
        Counts kind = counts.computeIfAbsent(KINDS.getOrDefault(op.table(), OTHERS), none -> new Counts());
        if (op.delete()) {
            kind.go++;
            if (kind.going.size() < TOLD) {
                kind.going.add(op.key());
            }
        } else if (now.get(op.table(), op.key()) == null) {
            kind.come++;
        } else {
            kind.change++;
        }
    }

    /** Returns whether data that an operator or user entered would be deleted. */
    boolean loses() {
        return counts.entrySet().stream()
                .anyMatch(kind -> kind.getValue().go > 0 && !kind.getKey().equals(OTHERS));
    }

    boolean isEmpty() {
        return words().isEmpty();
    }

    /** Returns a text such as {@code users: 2 removed (a@x, b@x), 1 restored; call bridges: 1 changed back}. */
    String words() {
        List<String> words = new ArrayList<>();
        counts.forEach((kind, count) -> {
            String told = count.words();
            if (!told.isEmpty()) {
                words.add(kind + ": " + told);
            }
        });
        return String.join("; ", words);
    }
}
