package org.trestle.operations.diagnostics.alarms.notify;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Mail;
import org.trestle.runtime.config.HostName;

/**
 * Selects the name for the SMTP greeting. RFC 5321 section 4.1.4 requires a fully qualified domain name or an address
 * literal, and many servers refuse anything else.
 */
final class EhloName {
    private EhloName() {}

    /**
     * Returns the name to send in EHLO: the node's advertised name, or else the host name, or else the local IP address
     * of the route to the mail server. It blocks.
     */
    static String of(Mail config) {
        String advertised = config.nodeAddress();
        if (advertised != null && isQualified(advertised)) {
            return advertised;
        }
        String host = hostName();
        return isQualified(host) ? host : literal(localAddress(config));
    }

    private static boolean isQualified(String name) {
        return name.indexOf('.') > 0 && HostName.problem(name) == null && !name.endsWith(".localdomain");
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getCanonicalHostName();
        } catch (UnknownHostException unresolvable) {
            return "";
        }
    }

    private static InetAddress localAddress(Mail config) {
        // Connecting a datagram socket selects the route without sending anything.
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(config.server(), config.port()));
            return socket.getLocalAddress();
        } catch (IOException unreachable) {
            // Ignore the error: the SMTP connection will fail for the same reason and report it.
            return InetAddress.getLoopbackAddress();
        }
    }

    private static String literal(InetAddress address) {
        return "[" + (address instanceof Inet6Address ? "IPv6:" : "") + NetUtil.toAddressString(address) + "]";
    }
}
