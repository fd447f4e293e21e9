package org.trestle.feature.federation.policy;

import io.netty.util.NetUtil;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;

/**
 * The settings for one remote domain. They also apply to its subdomains, unless those have a rule of their own.
 *
 * @param route the server to connect to instead of the targets in DNS, or null
 * @param verifyCertificate false if dialback alone authenticates the domain, whatever certificate its server has
 * @param bidirectional whether streams may carry stanzas in both directions (XEP-0288)
 */
public record DomainRule(
        String domain, boolean allowed, @Nullable Route route, boolean verifyCertificate, boolean bidirectional) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** A static route. Its host may have a private address, because an operator has named it. */
    public record Route(String host, int port, boolean directTls) {
        @Override
        public String toString() {
            return NetUtil.toSocketAddressString(host, port) + (directTls ? " (direct TLS)" : "");
        }
    }

    /** Returns a rule with the default settings. */
    public static DomainRule of(String domain, boolean allowed) {
        return new DomainRule(domain, allowed, null, true, true);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(allowed);
            out.writeBoolean(verifyCertificate);
            out.writeBoolean(bidirectional);
            out.writeBoolean(route != null);
            if (route != null) {
                out.writeUTF(route.host());
                out.writeShort(route.port());
                out.writeBoolean(route.directTls());
            }
        });
    }

    static DomainRule decode(String domain, byte[] value) {
        return FORMAT.read(value, in -> {
            boolean allowed = in.readBoolean();
            boolean verifyCertificate = in.readBoolean();
            boolean bidirectional = in.readBoolean();
            Route route = in.readBoolean() ? new Route(in.readUTF(), in.readUnsignedShort(), in.readBoolean()) : null;
            return new DomainRule(domain, allowed, route, verifyCertificate, bidirectional);
        });
    }
}
