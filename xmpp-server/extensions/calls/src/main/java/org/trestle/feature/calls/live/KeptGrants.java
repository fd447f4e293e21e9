package org.trestle.feature.calls.live;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.trestle.protocol.call.Seat;

/**
 * The grants of a running call whose link or passcode was replaced because of somebody else. Such a grant keeps its seats, but
 * admits nobody new and reveals no credential. It ends with the call or with its successor.
 *
 * @param successors the present grant of the same way into the space, by replaced grant
 */
public record KeptGrants(Map<String, String> successors) {
    static final KeptGrants NONE = new KeptGrants(Map.of());

    public KeptGrants {
        successors = Map.copyOf(successors);
    }

    /** Returns the kept grants that are valid while the space has these grants. */
    public List<String> validWith(List<String> current) {
        return successors.keySet().stream()
                .filter(grant -> current.contains(successors.get(grant)))
                .sorted()
                .toList();
    }

    /**
     * Returns the kept grants after a further replacement. Both lists name the same ways in the same order. A grant from an
     * earlier replacement stays only if it has a seat, which bounds their number.
     */
    KeptGrants afterReplacement(List<String> before, List<String> after, List<Seat> seats) {
        Map<String, String> next = new HashMap<>();
        Stream.concat(before.stream(), seats.stream().map(Seat::grant))
                .filter(grant -> !after.contains(grant))
                .forEach(grant -> {
                    int way = before.indexOf(before.contains(grant) ? grant : successors.getOrDefault(grant, ""));
                    if (way >= 0) {
                        next.put(grant, after.get(way));
                    }
                });
        return new KeptGrants(next);
    }

    /** These are absent in old rows. */
    void write(DataOutputStream out) throws IOException {
        out.writeInt(successors.size());
        for (Map.Entry<String, String> grant : new TreeMap<>(successors).entrySet()) {
            out.writeUTF(grant.getKey());
            out.writeUTF(grant.getValue());
        }
    }

    static KeptGrants read(DataInputStream in) throws IOException {
        Map<String, String> successors = new HashMap<>();
        for (int left = in.available() == 0 ? 0 : in.readInt(); left > 0; left--) {
            successors.put(in.readUTF(), in.readUTF());
        }
        return new KeptGrants(successors);
    }
}
