package org.trestle.base.address;

import java.net.IDN;
import java.net.URL;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Converts the internationalized host names that operators enter to the xn-- form that DNS, TLS and URLs need (RFC 5890).
 * The conversions return any other text unchanged, for the caller to validate. So they do with a name that has no
 * unambiguous xn-- form, which {@link #requireAscii} then explains.
 */
public final class IdnConverter {
    /** IDNA2003, which the JDK implements, and IDNA2008 map names with these characters to different hosts. */
    private static final Pattern AMBIGUOUS = Pattern.compile("[\u00df\u1e9e\u03c2\u200c\u200d]");

    private static final Pattern DOT = Pattern.compile("[.\u3002\uff0e\uff61]");

    /** Matches the scheme with any credentials, and then the hosts with their ports. */
    private static final Pattern URL = Pattern.compile("^([^/?#]*://(?:[^/?#]*@)?)([^/?#]*)");

    private static final Pattern HOST_IN_URL = Pattern.compile("[^:,]+");

    private IdnConverter() {}

    /** Converts a host name. Labels that are already ASCII, such as {@code *} or {@code _xmpp-client}, may be anything. */
    public static String host(String text) {
        if (isAscii(text) || AMBIGUOUS.matcher(text).find()) {
            return text;
        }
        try {
            return Stream.of(DOT.split(text, -1))
                    .map(label -> isAscii(label)
                            ? label
                            : IDN.toASCII(label, IDN.USE_STD3_ASCII_RULES | IDN.ALLOW_UNASSIGNED))
                    .collect(Collectors.joining("."))
                    .toLowerCase(Locale.ROOT);
        } catch (IllegalArgumentException notAName) {
            return text;
        }
    }

    /** Converts the host of a URL, or each host if there are several, separated by commas. */
    public static String url(String url) {
        return URL.matcher(url)
                .replaceFirst(parts -> Matcher.quoteReplacement(parts.group(1)
                        + HOST_IN_URL
                                .matcher(parts.group(2))
                                .replaceAll(name -> Matcher.quoteReplacement(host(name.group())))));
    }

    /** Converts the domain of an email address, which may be in angle brackets after a display name. */
    public static String mailAddress(String address) {
        int start = address.lastIndexOf('@') + 1;
        int end = address.endsWith(">") ? address.length() - 1 : address.length();
        return start == 0
                ? address
                : address.substring(0, start) + host(address.substring(start, end)) + address.substring(end);
    }

    /**
     * Returns the result of {@link #host} or {@link #url} if its host could be converted.
     *
     * @throws IllegalArgumentException otherwise. The message does not quote the text, which may contain a password.
     */
    public static String requireAscii(String converted) {
        Matcher url = URL.matcher(converted);
        if (!isAscii(url.find() ? url.group(2) : converted)) {
            throw new IllegalArgumentException(
                    "the host name has no unambiguous ASCII form; enter it as its registrar shows it (xn--...)");
        }
        return converted;
    }

    private static boolean isAscii(String text) {
        return text.chars().allMatch(c -> c < 0x80);
    }
}
