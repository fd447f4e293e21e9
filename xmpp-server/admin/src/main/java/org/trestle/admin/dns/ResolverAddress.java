package org.trestle.admin.dns;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Parses and formats the address of a resolver: {@code 10.0.0.53}, {@code 10.0.0.53:5353} or {@code [fd00::53]:5353}.
 */
public final class ResolverAddress {
    private static final int DEFAULT_PORT = 53;
    private static final int MAX_PORT = 65_535;
    private static final Pattern WITH_PORT = Pattern.compile("(?:\\[([^]]+)]|([^:]+)):(\\d{1,5})");

    private ResolverAddress() {}

    public static InetSocketAddress of(String text) throws ConsoleException {
        Matcher matcher = WITH_PORT.matcher(text);
        boolean hasPort = matcher.matches();
        String host = !hasPort ? text : matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
        int port = hasPort ? Integer.parseInt(matcher.group(3)) : DEFAULT_PORT;
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
        if (address == null || port == 0 || port > MAX_PORT) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a resolver address, such as 10.0.0.53, 10.0.0.53:5353 or [fd00::53]:5353");
        }
        return new InetSocketAddress(address, port);
    }

    public static String format(InetSocketAddress server) {
        String host = server.getAddress().getHostAddress();
        if (server.getPort() == DEFAULT_PORT) {
            return host;
        }
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + server.getPort();
    }
}
