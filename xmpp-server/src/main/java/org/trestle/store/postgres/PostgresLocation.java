package org.trestle.store.postgres;

import java.net.URL;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A database and the credentials for it.
 *
 * @param url a connection URL of the form {@code postgresql://host:port,host:port/database?parameters}, without credentials
 */
public record PostgresLocation(String url, String user, String password) {
    private static final String HOST = "(?:[\\w.-]{1,253}|\\[[0-9a-fA-F:.]{2,45}])(?::\\d{1,5})?";
    private static final Pattern URL = Pattern.compile("(?i:(?:jdbc:)?postgres(?:ql)?)://(" + HOST + "(?:," + HOST
            + "){0,8}/[\\w.%-]{1,200})(?:\\?([!-~]{1,2000}))?");

    /**
     * Matches the URL parameters that an operator may set. All others are rejected, because some JDBC driver parameters
     * load classes or write files.
     */
    private static final Pattern PARAMETER = Pattern.compile(
            "sslmode=(disable|allow|prefer|require|verify-ca|verify-full)|sslrootcert=/[\\w./-]+|currentSchema=\\w{1,63}|targetServerType=primary");

    /** Validates an operator's URL. The message of an {@link IllegalArgumentException} never quotes it, as it may contain a secret. */
    public static PostgresLocation of(String text, String user, String password) {
        if (text.contains("@") || text.toLowerCase(Locale.ROOT).contains("password=")) {
            throw new IllegalArgumentException(
                    "the URL must not contain credentials; give the user as the next argument, and the password at the prompt");
        }
        Matcher url = URL.matcher(text.strip());
        if (!url.matches()) {
            throw new IllegalArgumentException(
                    "the URL must name a server and a database, such as postgresql://db.example.com/trestle");
        }
        String parameters = url.group(2);
        if (parameters != null && !Stream.of(parameters.split("&", -1)).allMatch(PARAMETER.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "the URL may have only the parameters sslmode (such as verify-full), sslrootcert (an absolute path) and currentSchema");
        }
        if (user.isBlank() || user.length() > 256 || password.length() > 1024) {
            throw new IllegalArgumentException("the user name is empty, or the user name or the password is too long");
        }
        return new PostgresLocation(
                "postgresql://" + url.group(1) + (parameters == null ? "" : "?" + parameters), user, password);
    }

    @Override
    public String toString() {
        return url;
    }
}
