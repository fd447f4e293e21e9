package org.trestle.feature.turn;

import java.io.DataInputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.relay.AdvertisedRelayStatus;
import org.trestle.runtime.relay.TurnConfig.PortRange;
import org.trestle.turn.credentials.Revocation;
import org.trestle.turn.credentials.StaticUser;
import org.trestle.turn.credentials.TurnRestSharedSecret;

/** Encodes and decodes the values of the TURN tables. Rows in a newer format are skipped. */
final class TurnCredentialRowCodec {
    private static final Logger log = LoggerFactory.getLogger(TurnCredentialRowCodec.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private TurnCredentialRowCodec() {}

    static String key(int epoch) {
        return String.format(Locale.ROOT, "%010d", epoch);
    }

    static byte[] encode(TurnRestSharedSecret key) {
        return FORMAT.write(out -> {
            out.writeInt(key.epoch());
            out.writeUTF(key.secret());
            out.writeLong(key.created().getEpochSecond());
            Instant retired = key.retired();
            out.writeLong(retired == null ? -1 : retired.getEpochSecond());
        });
    }

    static @Nullable TurnRestSharedSecret key(Row row) {
        return decode(row, in -> {
            int epoch = in.readInt();
            String secret = in.readUTF();
            Instant createdAt = Instant.ofEpochSecond(in.readLong());
            long retired = in.readLong();
            return new TurnRestSharedSecret(
                    epoch, secret, createdAt, retired < 0 ? null : Instant.ofEpochSecond(retired));
        });
    }

    static byte[] encode(StaticUser user) {
        return FORMAT.write(out -> out.writeUTF(user.password()));
    }

    static @Nullable StaticUser user(Row row) {
        return decode(row, in -> new StaticUser(row.key(), in.readUTF()));
    }

    static byte[] encode(Revocation revocation) {
        return FORMAT.write(out -> {
            out.writeLong(revocation.generation());
            out.writeInt(revocation.upToEpoch());
        });
    }

    static @Nullable Revocation revocation(Row row) {
        return decode(row, in -> new Revocation(in.readLong(), in.readInt()));
    }

    static byte[] encode(long number) {
        return FORMAT.write(out -> out.writeLong(number));
    }

    /** Returns the number stored in a row, or 0 if there is none. */
    static long number(@Nullable Row row) {
        Long number = row == null ? null : decode(row, DataInputStream::readLong);
        return number == null ? 0 : number;
    }

    static byte[] encode(AdvertisedRelayStatus relay) {
        return FORMAT.write(out -> {
            out.writeUTF(relay.host());
            out.writeInt(relay.port());
            out.writeInt(relay.tlsPort());
            out.writeBoolean(relay.accepting());
            out.writeInt(relay.load());
            out.writeInt(relay.sharedPort());
            out.writeInt(relay.relayPorts().first());
            out.writeInt(relay.relayPorts().last());
            out.writeUTF(relay.certificateName());
            out.writeUTF(relay.tlsHost());
            out.writeUTF(relay.directHost());
            if (!relay.ipv6Host().isEmpty()) {
                out.writeUTF(relay.ipv6Host());
            }
        });
    }

    static @Nullable AdvertisedRelayStatus relay(Row row) {
        return decode(row, in -> {
            String host = in.readUTF();
            int port = in.readInt();
            int tlsPort = in.readInt();
            boolean accepting = in.readBoolean();
            int load = in.readInt();
            int sharedPort = in.readInt();
            PortRange ports = new PortRange(in.readInt(), in.readInt());
            String name = in.readUTF();
            // The last three fields are optional, because old rows lack them.
            String tlsHost = in.available() == 0 ? "" : in.readUTF();
            String directHost = in.available() == 0 ? "" : in.readUTF();
            String ipv6Host = in.available() == 0 ? "" : in.readUTF();
            NodeId node = new NodeId(row.key());
            return new AdvertisedRelayStatus(
                    node, host, port, tlsPort, sharedPort, accepting, ports, name, tlsHost, load, directHost, ipv6Host);
        });
    }

    /** Returns all rows that this version can decode. */
    static <T> List<T> all(List<Row> rows, java.util.function.Function<Row, @Nullable T> read) {
        List<T> values = new ArrayList<>(rows.size());
        for (Row row : rows) {
            T value = read.apply(row);
            if (value != null) {
                values.add(value);
            }
        }
        return values;
    }

    private static <T> @Nullable T decode(Row row, VersionedEncoding.Reader<T> reader) {
        try {
            return FORMAT.read(row.value(), reader);
        } catch (UnreadableDataException unreadable) {
            log.warn(
                    "{}{}",
                    unreadable.about("the relay's row " + TerminalEscaper.of(row.key())),
                    unreadable.isNewer() ? "" : "; set it again with \"turn\"");
            return null;
        }
    }
}
