package org.trestle.feature.bytestreams;

import java.util.ArrayList;
import java.util.List;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.bytestreams.SocksProxy.Login;

/**
 * A request to one connection of the proxy, which may be on another node.
 *
 * @param connection the random ID of the addressed connection
 */
record ProxyMessage(Kind kind, long connection, byte[] payload) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The kinds of requests. Their names are sent between nodes. */
    enum Kind {
        /** Pairs the connection with the other party's connection. The payload is an encoded {@link Pairing}. */
        PAIR,
        /** Starts relaying, after both connections are paired. */
        START,
        /**
         * Carries bytes from the other party's connection. An empty payload only checks that the receiving connection
         * still exists.
         */
        DATA,
        /** The other party of the bytestream has sent all its bytes. */
        END,
        /** The other party's connection has failed, so the receiving connection must be reset. */
        RESET
    }

    /** The responses. Their names are sent between nodes. */
    enum Reply {
        OK,
        /**
         * The data was not accepted, because the receiving client has not yet read the previous chunk. The sender
         * retries.
         */
        BUSY,
        /** The connection does not exist, or is not in the right state. */
        GONE,
        /** The account has too many streams. */
        LIMIT
    }

    /** Identifies a connection in the cluster. */
    record Address(NodeId node, long connection) {}

    /** The address of the other party's connection, and the account that activated the bytestream. */
    record Pairing(Address partner, String account, List<Login> logins) {
        byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(partner.node().value());
                out.writeLong(partner.connection());
                out.writeUTF(account);
                for (Login login : logins) {
                    out.writeUTF(login.account());
                    out.writeUTF(login.credential().encode());
                }
            });
        }

        static Pairing decode(byte[] bytes) {
            return FORMAT.read(bytes, in -> {
                Address partner = new Address(new NodeId(in.readUTF()), in.readLong());
                String account = in.readUTF();
                List<Login> logins = new ArrayList<>();
                while (in.available() > 0) {
                    logins.add(new Login(in.readUTF(), LoginCredential.decode(in.readUTF())));
                }
                return new Pairing(partner, account, logins);
            });
        }
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(kind.name());
            out.writeLong(connection);
            VersionedEncoding.bytes(out, payload);
        });
    }

    static ProxyMessage decode(byte[] bytes) {
        return FORMAT.read(
                bytes, in -> new ProxyMessage(Kind.valueOf(in.readUTF()), in.readLong(), VersionedEncoding.bytes(in)));
    }
}
