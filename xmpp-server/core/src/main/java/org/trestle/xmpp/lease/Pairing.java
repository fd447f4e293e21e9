package org.trestle.xmpp.lease;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Lease} that outlasts its holders. Any other value than {@link #NONE} requires feature level 10.
 *
 * @param answersPings whether the last active program has answered pings, so that the silence of a standby's program is significant
 * @param standbySeen when a standby was first or last listed, or null if the address is not expected to have one
 * @param requestedSwitch the operator's invitation that no standby has accepted yet, or null
 */
public record Pairing(
        boolean answersPings,
        @Nullable Instant standbySeen,
        @Nullable Switch requestedSwitch) {
    static final Pairing NONE = new Pairing(false, null, null);

    /**
     * @param instance the name of a standby, or an empty string for any
     * @param deadline keeps an interrupted command from taking effect later
     */
    public record Switch(String instance, Instant deadline) {}

    Pairing withAnswersPings(boolean answers) {
        return new Pairing(answers, standbySeen, requestedSwitch);
    }

    public Pairing withStandbySeen(@Nullable Instant time) {
        return new Pairing(answersPings, time, requestedSwitch);
    }

    Pairing withSwitch(@Nullable Switch requested) {
        return new Pairing(answersPings, standbySeen, requested);
    }

    boolean isSwitchingTo(String instance, Instant now) {
        return requestedSwitch != null
                && now.isBefore(requestedSwitch.deadline)
                && (requestedSwitch.instance.isEmpty() || requestedSwitch.instance.equals(instance));
    }

    void write(DataOutputStream out) throws IOException {
        out.writeBoolean(answersPings);
        out.writeBoolean(standbySeen != null);
        if (standbySeen != null) {
            out.writeLong(standbySeen.toEpochMilli());
        }
        out.writeBoolean(requestedSwitch != null);
        if (requestedSwitch != null) {
            out.writeUTF(requestedSwitch.instance);
            out.writeLong(requestedSwitch.deadline.toEpochMilli());
        }
    }

    static Pairing read(DataInputStream in) throws IOException {
        return new Pairing(
                in.readBoolean(),
                in.readBoolean() ? Instant.ofEpochMilli(in.readLong()) : null,
                in.readBoolean() ? new Switch(in.readUTF(), Instant.ofEpochMilli(in.readLong())) : null);
    }
}
