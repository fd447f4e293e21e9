package org.trestle.store.postgres;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;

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
            "sslmode=(disable|allow|prefer|require|verify-ca|verify-full)|sslrootcert=(system|/[\\w./-]+)"
                    + "|currentSchema=\\w{1,63}|prepareThreshold=\\d{1,4}"
                    + "|targetServerType=primary|target_session_attrs=(primary|read-write)");

    /** The value of {@code sslrootcert} that selects the host's trust store. */
    static final String SYSTEM_CA = "system";

    private static final Pattern LOOPBACK =
            Pattern.compile("postgresql://((?i:localhost)|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?/.*");

    /** Validates an operator's URL. The message of an {@link IllegalArgumentException} never quotes it, as it may contain a secret. */
    public static PostgresLocation of(String text, String user, String password) {
        if (text.contains("@") || text.toLowerCase(Locale.ROOT).contains("password=")) {
            throw new IllegalArgumentException(
                    "the URL must not contain credentials; give the user as the next argument, and the password at the prompt");
        }
        Matcher url = URL.matcher(IdnConverter.requireAscii(IdnConverter.url(text.strip())));
        if (!url.matches()) {
            throw new IllegalArgumentException(
                    "the URL must name a server and a database, such as postgresql://db.example.com/trestle");
        }
        String parameters = url.group(2);
        if (parameters != null && !Stream.of(parameters.split("&", -1)).allMatch(PARAMETER.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    "the URL may have only the parameters sslmode (such as verify-full), sslrootcert (an absolute path, or system), currentSchema and prepareThreshold");
        }
        if (user.isBlank() || user.length() > 256 || password.length() > 1024) {
            throw new IllegalArgumentException("the user name is empty, or the user name or the password is too long");
        }
        PostgresLocation location = new PostgresLocation(
                "postgresql://" + url.group(1) + (parameters == null ? "" : "?" + parameters), user, password);
        if (SYSTEM_CA.equals(location.parameter("sslrootcert"))
                && !location.sslMode().equals("verify-full")) {
            throw new IllegalArgumentException(
                    "sslrootcert=system requires sslmode=verify-full, because anybody can get a certificate from a public CA");
        }
        return location;
    }

    /**
     * Returns this location with verified TLS, unless its URL has an {@code sslmode} or names only loopback. The mode becomes part
     * of the URL, because a stored URL without one keeps meaning {@code prefer}.
     *
     * @param current the location in use, which keeps working as it does when its password or its other settings are changed
     */
    public PostgresLocation withDefaultTls(@Nullable PostgresLocation current) {
        if (!lacksTlsChoice()
                || (current != null
                        && current.lacksTlsChoice()
                        && current.address().equals(address()))) {
            return this;
        }
        String added = "sslmode=verify-full" + (parameter("sslrootcert") == null ? "&sslrootcert=" + SYSTEM_CA : "");
        return new PostgresLocation(url + (url.contains("?") ? "&" : "?") + added, user, password);
    }

    /** Returns whether messages may cross the network unprotected although the operator has not said so. */
    public boolean lacksTlsChoice() {
        return parameter("sslmode") == null
                && !SYSTEM_CA.equals(parameter("sslrootcert"))
                && !addresses().stream().allMatch(LOOPBACK.asMatchPredicate());
    }

    /** Returns the URL without its parameters. */
    String address() {
        return url.split("\\?", 2)[0];
    }

    /** Returns one URL without parameters for each host. */
    List<String> addresses() {
        String[] parts = address().split("/", 4);
        return Stream.of(parts[2].split(",", -1))
                .map(host -> "postgresql://" + host + "/" + parts[3])
                .toList();
    }

    /** Returns the last value of a parameter of the URL, or null if it has none. */
    @Nullable
    String parameter(String name) {
        return Stream.of(url.split("[?&]", -1))
                .skip(1)
                .filter(parameter -> parameter.startsWith(name + "="))
                .map(parameter -> parameter.substring(name.length() + 1))
                .reduce((first, second) -> second)
                .orElse(null);
    }

    /**
     * Returns the mode that makes the JDBC driver behave like libpq. Unlike the driver, libpq verifies the server in the
     * mode {@code require} if it has a CA file.
     */
    String sslMode() {
        String ca = parameter("sslrootcert");
        String mode = Objects.requireNonNullElse(parameter("sslmode"), SYSTEM_CA.equals(ca) ? "verify-full" : "prefer");
        boolean hasCa = ca != null || Files.exists(Path.of(System.getProperty("user.home"), ".postgresql", "root.crt"));
        return mode.equals("require") && hasCa ? "verify-ca" : mode;
    }

    @Override
    public String toString() {
        return url;
    }
}
