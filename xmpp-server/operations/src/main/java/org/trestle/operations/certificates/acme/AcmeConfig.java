package org.trestle.operations.certificates.acme;

import java.net.URI;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.base.address.IdnConverter;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.acme} options.
 *
 * @param directory the URL of the CA's directory (RFC 8555 7.1.1)
 * @param contacts the account's contact addresses, as {@code mailto:} URLs
 * @param names the names to certify; if empty, the XMPP domains and the nodes' host names
 */
public record AcmeConfig(
        boolean enabled, URI directory, List<String> contacts, List<String> names, ChallengeType challengeType) {
    private static final String ACME = "trestle.acme.";
    private static final Pattern MAIL = Pattern.compile("[^\\s@,?]+@[^\\s@,?]+");

    /** The challenge type with which the CA validates a name. */
    public enum ChallengeType {
        /** TLS-ALPN-01 if there is a shared port, otherwise HTTP-01. */
        AUTO,
        /** The HTTP-01 challenge (RFC 8555 8.3). */
        HTTP_01,
        /** The TLS-ALPN-01 challenge (RFC 8737). */
        TLS_ALPN_01
    }

    public AcmeConfig {
        contacts = List.copyOf(contacts);
        names = List.copyOf(names);
    }

    /** Returns a text that is equal on two nodes if their options ask for the same certificate. */
    String fingerprint() {
        return directory + " "
                + names.stream().map(SubjectAltNames::ascii).distinct().sorted().toList();
    }

    public static AcmeConfig read(Options options) throws ConfigurationException {
        boolean enabled = options.flag(ACME + "enabled");
        boolean agreed = options.flag(ACME + "terms-agreed");
        if (enabled && !agreed) {
            throw options.invalid(
                    ACME + "terms-agreed",
                    "true when trestle.acme.enabled is true, because the certificate authority requires "
                            + "agreement to its terms of service");
        }
        return new AcmeConfig(
                enabled,
                directory(options),
                options.list(
                        ACME + "contacts",
                        "a list of email addresses, such as [\"admin@example.com\"]",
                        AcmeConfig::mail),
                options.list(
                        ACME + "names",
                        "a list of host names, such as [\"example.com\", \"xmpp1.example.com\"]; wildcards "
                                + "(\"*.example.com\") are not supported",
                        AcmeConfig::name),
                options.choice(ACME + "challenge", ChallengeType.class));
    }

    private static URI directory(Options options) throws ConfigurationException {
        try {
            URI directory = URI.create(IdnConverter.url(options.text(ACME + "directory")));
            if (directory.getHost() != null && List.of("https", "http").contains(directory.getScheme())) {
                return directory;
            }
        } catch (IllegalArgumentException noUrl) {
            // The text is not a URL. The exception thrown below reports this to the operator.
        }
        throw options.invalid(
                ACME + "directory", "the URL of an ACME directory, such as https://ca.example.com/directory");
    }

    private static String mail(String text) {
        if (!MAIL.matcher(text).matches()) {
            throw new IllegalArgumentException("invalid email address");
        }
        return "mailto:" + IdnConverter.mailAddress(text);
    }

    private static String name(String typed) {
        String text = IdnConverter.host(typed);
        if (HostName.problem(text) != null) {
            throw new IllegalArgumentException("invalid host name");
        }
        return text;
    }
}
