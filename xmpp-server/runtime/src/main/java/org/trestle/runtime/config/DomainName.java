package org.trestle.runtime.config;

import io.netty.util.NetUtil;
import java.util.regex.Pattern;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;

/** Parses an XMPP domain as operators write it in the configuration file and on the console. */
public final class DomainName {
    /**
     * Matches the extra text that operators often paste along with a domain: a URL scheme, a user name, a port, a path
     * and typographic quotation marks.
     */
    private static final Pattern AROUND = Pattern.compile(
            "^[\\p{Pi}\\p{Pf}\\p{Ps}<\"'\\s]*(\\w+:/*)?([^/@]*@)?|(:\\d+)?(/.*)?[\\p{Pi}\\p{Pf}\\p{Pe}>\"'\\s]*$");

    /**
     * Matches typographic quotation marks. They need a separate check, because IDNA2003 accepts them in domain names.
     */
    private static final Pattern QUOTE = Pattern.compile("[\\p{Pi}\\p{Pf}]");

    private DomainName() {}

    /**
     * Returns the canonical form of the domain, which is used to compare it with stream headers and certificates.
     *
     * @throws IllegalArgumentException if the text is not a domain. The exception's message is only a suffix, which the
     *     caller appends to its own error message.
     */
    public static String of(String text) {
        Jid jid;
        try {
            jid = Jid.of(text.strip());
        } catch (IllegalArgumentException notValid) {
            String reason = String.valueOf(notValid.getMessage());
            throw new IllegalArgumentException(
                    suggestion(text, ": " + reason.substring(reason.lastIndexOf(" is not legal, ") + 15)));
        }
        if (!(jid instanceof DomainJid)
                || !jid.isStandard()
                || jid.resource() != null
                || QUOTE.matcher(jid.domain()).find()) {
            throw new IllegalArgumentException(suggestion(text, ""));
        }
        String domain = jid.domain();
        if (isAddress(domain)) {
            throw new IllegalArgumentException(": this is an IP address, and certificates are issued for names");
        }
        return domain;
    }

    private static boolean isAddress(String domain) {
        return domain.startsWith("[") || NetUtil.isValidIpV4Address(domain) || NetUtil.isValidIpV6Address(domain);
    }

    private static String suggestion(String text, String otherwise) {
        String inner = AROUND.matcher(text).replaceAll("");
        boolean isDomain = !inner.equals(text)
                && Jid.parse(inner) instanceof DomainJid jid
                && jid.resource() == null
                && !isAddress(jid.domain());
        return isDomain ? "; did you mean " + inner + "?" : otherwise;
    }
}
