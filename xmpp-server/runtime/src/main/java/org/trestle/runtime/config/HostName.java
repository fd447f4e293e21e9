package org.trestle.runtime.config;

import io.netty.util.NetUtil;
import java.net.IDN;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Validates host names as they appear in DNS and in certificates (RFC 1123 section 2.1). */
public final class HostName {
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final Pattern NAME =
            Pattern.compile("(?=.{1,253}$)(" + LABEL + "\\.)*" + LABEL, Pattern.CASE_INSENSITIVE);

    private static final Pattern URL_HOST = Pattern.compile("(?<=://)[^/?#:@]+(?=$|[/?#]|:\\d)");

    /** IDNA2003, which the JDK implements, and IDNA2008 map names with these characters to different hosts. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[\u00df\u1e9e\u03c2\u200c\u200d]");

    private HostName() {}

    /**
     * Converts an internationalized host name to its xn-- form. Any other text is returned unchanged, for the caller to
     * validate; so is a name without an unambiguous xn-- form.
     */
    public static String ascii(String text) {
        if (text.chars().allMatch(c -> c < 0x80) || AMBIGUOUS.matcher(text).find()) {
            return text;
        }
        try {
            return IDN.toASCII(text, IDN.USE_STD3_ASCII_RULES).toLowerCase(Locale.ROOT);
        } catch (IllegalArgumentException notAName) {
            return text;
        }
    }

    /** Applies {@link #ascii} to the host of a URL. */
    public static String asciiUrl(String url) {
        return URL_HOST.matcher(url).replaceFirst(host -> Matcher.quoteReplacement(ascii(host.group())));
    }

    /** Returns the host name that "dns expected" proposes for a node that has only an IP address. */
    public static String published(String node, String domain) {
        String first = node.toLowerCase(Locale.ROOT).split("\\.", 2)[0];
        return (problem(first) == null ? first : "xmpp" + Integer.toHexString(node.hashCode())) + "." + domain;
    }

    /** Returns the reason why {@code text} is not a host name, or null if it is one. */
    public static @Nullable String problem(String text) {
        if (text.startsWith("*.")) {
            return "is a wildcard; give the name of this host, such as turn1" + text.substring(1);
        }
        if (NetUtil.createByteArrayFromIpAddressString(text) != null) {
            return "is an IP address, and certificates are issued for names";
        }
        return NAME.matcher(text).matches()
                ? null
                : "is not a host name: use letters, digits and hyphens between dots, and the xn-- form "
                        + "for other characters";
    }
}
