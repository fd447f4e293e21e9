package org.trestle.operations.xmpp;

import io.netty.util.NetUtil;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.NodeAddress;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Parses a host in the syntax of RFC 6120 4.9.3.19: a name, an IPv4 address or a bracketed IPv6 address, with an
 * optional port.
 */
final class HostArgument {
    private static final Pattern NAME = Pattern.compile(
            "(?i)(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*");
    private static final Pattern NUMBERS = Pattern.compile("[0-9.]+");

    private HostArgument() {}

    static NodeAddress parse(String text, int port) throws ConsoleException {
        if (text.indexOf('/') >= 0) {
            throw invalidHost(text, null);
        }
        NodeAddress address;
        try {
            address = NodeAddress.parse(text, port);
            IdnConverter.requireAscii(address.host());
        } catch (IllegalArgumentException invalid) {
            throw invalidHost(text, invalid.getMessage());
        }
        if (text.startsWith("[")) {
            if (!NetUtil.isValidIpV6Address(address.host())) {
                throw invalidHost(text, "the text in brackets is not an IPv6 address");
            }
        } else if (address.host().indexOf(':') >= 0) {
            throw invalidHost(text, "an IPv6 address must be in brackets");
        } else if (NUMBERS.matcher(address.host()).matches() && !NetUtil.isValidIpV4Address(address.host())) {
            throw invalidHost(text, "it is not a valid IPv4 address");
        } else if (!NAME.matcher(address.host()).matches()) {
            throw invalidHost(text, null);
        }
        return address;
    }

    private static ConsoleException invalidHost(String text, @Nullable String reason) {
        return new ConsoleException(
                "\"" + text + "\" is not a host such as xmpp2.example.com, xmpp2.example.com:5224 or [2001:db8::2]:5222"
                        + (reason == null ? "" : ": " + reason));
    }
}
