package org.trestle.xmpp.lease;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.PingHabit;

/**
 * The part of a {@link Lease} that outlasts its holders.
 *
 * @param pings the habit of the last active program
 * @param standbySeen when a standby was first or last listed, or null if the address is not expected to have one
 * @param requestedSwitch the operator's invitation that no standby has accepted yet, or null
 * @param isStopping whether the next holder must wait until the present one has stopped its program
 */
public record Pairing(
        PingHabit pings,
        @Nullable Instant standbySeen,
        @Nullable Switch requestedSwitch,
        boolean isStopping) {
    static final Pairing NONE = new Pairing(PingHabit.IGNORES, null, null, false);

    /**
     * @param instance the name of a standby, or an empty string for any
     * @param deadline keeps an interrupted command from taking effect later
     */
    public record Switch(String instance, Instant deadline) {}

    Pairing withPings(PingHabit habit) {
        return new Pairing(habit, standbySeen, requestedSwitch, isStopping);
    }

    public Pairing withStandbySeen(@Nullable Instant time) {
        return new Pairing(pings, time, requestedSwitch, isStopping);
    }

    Pairing withSwitch(@Nullable Switch requested) {
        return new Pairing(pings, standbySeen, requested, isStopping);
    }

    Pairing withStopping(boolean stopping) {
        return new Pairing(pings, standbySeen, requestedSwitch, stopping);
    }

    boolean isSwitchingTo(String instance, Instant now) {
        return requestedSwitch != null
                && now.isBefore(requestedSwitch.deadline)
                && (requestedSwitch.instance.isEmpty() || requestedSwitch.instance.equals(instance));
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(pings.name());
        out.writeBoolean(standbySeen != null);
        if (standbySeen != null) {
            out.writeLong(standbySeen.toEpochMilli());
        }
        out.writeBoolean(requestedSwitch != null);
        if (requestedSwitch != null) {
            out.writeUTF(requestedSwitch.instance);
            out.writeLong(requestedSwitch.deadline.toEpochMilli());
        }
        if (isStopping) {
            out.writeBoolean(true);
        }
    }

    static Pairing read(DataInputStream in) throws IOException {
        return new Pairing(
                PingHabit.valueOf(in.readUTF()),
                in.readBoolean() ? Instant.ofEpochMilli(in.readLong()) : null,
                in.readBoolean() ? new Switch(in.readUTF(), Instant.ofEpochMilli(in.readLong())) : null,
                in.available() > 0 && in.readBoolean());
    }
}
