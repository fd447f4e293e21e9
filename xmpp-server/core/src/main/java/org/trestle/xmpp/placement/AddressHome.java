package org.trestle.xmpp.placement;

import java.time.Instant;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.Jid;

/**
 * The instance of a pool that has the state of an address. It names the connector, so it outlasts calls and restarts. While the address
 * has a {@link CallPlacement}, that decides, and the home follows it when it ends. For a protected room, it names the instance
 * that is being tried, and the room's record names the one that has it.
 *
 * @param hasFailed whether the instance has failed to begin a call here, so that the next attempt goes to another
 * @param creator a hash of the principal whose share of the budget contains the home
 * @param recordBytes the size of the settings that the cluster keeps for the address
 * @param version the version of the row from which this value is derived
 */
public record AddressHome(
        Jid address,
        String instance,
        Standing standing,
        boolean hasFailed,
        Protection protection,
        int creator,
        int recordBytes,
        Instant used,
        long version) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** What is known about the instance's state for the address. Rows store these names. */
    public enum Standing {
        /** The instance has only received queries, which create no state, and has accepted none. */
        QUERIED,
        /** The instance has received a stanza that it may have accepted silently. */
        OFFERED,
        /** The instance has sent something other than an error from the address. */
        ACCEPTED
    }

    /** What would be lost with the home, in ascending order. Rows store these names. */
    public enum Protection {
        NONE,
        /** The room has had settings, but may have ended with its last participant. */
        CONFIGURED,
        PERSISTENT
    }

    public static AddressHome of(Jid address, String instance, int creator, Instant now) {
        return new AddressHome(
                address, instance, Standing.QUERIED, false, Protection.NONE, creator, 0, now, Change.ABSENT);
    }

    /** Returns the home on an instance that has not failed. The standing never falls. */
    public AddressHome on(String next, Standing atLeast, Instant now) {
        Standing higher = standing.compareTo(atLeast) > 0 ? standing : atLeast;
        return new AddressHome(address, next, higher, false, protection, creator, recordBytes, now, version);
    }

    public AddressHome failedOn(String failed) {
        return new AddressHome(address, failed, standing, true, protection, creator, recordBytes, used, version);
    }

    public boolean hasFailedOn(String name) {
        return hasFailed && instance.equals(name);
    }

    public AddressHome afterCall(String owner, Protection left, int bytes, Instant now) {
        return new AddressHome(address, owner, standing, hasFailedOn(owner), left, creator, bytes, now, version);
    }

    public AddressHome chargedTo(int next) {
        return new AddressHome(address, instance, standing, hasFailed, protection, next, recordBytes, used, version);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(instance);
            out.writeUTF(standing.name());
            out.writeBoolean(hasFailed);
            out.writeUTF(protection.name());
            out.writeInt(creator);
            out.writeInt(recordBytes);
            out.writeLong(used.toEpochMilli());
        });
    }

    static AddressHome decode(Jid address, Row row) {
        return FORMAT.read(
                row.value(),
                in -> new AddressHome(
                        address,
                        in.readUTF(),
                        Standing.valueOf(in.readUTF()),
                        in.readBoolean(),
                        Protection.valueOf(in.readUTF()),
                        in.readInt(),
                        in.readInt(),
                        Instant.ofEpochMilli(in.readLong()),
                        row.version()));
    }
}
