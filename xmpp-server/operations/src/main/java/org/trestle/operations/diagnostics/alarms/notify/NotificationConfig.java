package org.trestle.operations.diagnostics.alarms.notify;

import jakarta.mail.internet.AddressException;
import jakarta.mail.internet.InternetAddress;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.ConfiguredSecret;

/**
 * The {@code trestle.alarms} options.
 *
 * @param debounce how long an alarm must stay raised, or stay cleared, before the change is reported
 * @param perHour the maximum number of notifications per hour
 */
public record NotificationConfig(
        Duration debounce,
        int perHour,
        @Nullable Mail mail,
        @Nullable Webhook webhook) {
    /** The section of {@code reference.conf} with these options. */
    static final String REFERENCE = """
            # Notifications for alarms ("xmpp alarms"). One node of the cluster sends a notification when an alarm is raised and another
            # when it clears. Give all nodes the same options, and test them with "xmpp alarms test".
            alarms {
              # The debounce interval. An alarm that clears within this time is not reported, and an alarm that recurs within this time is
              # treated as still active.
              gather = 30 s

              # The maximum number of notifications that a node sends per hour on each channel. Beyond it, the newest one about each
              # alarm waits, and the next notification states how many were suppressed.
              per-hour = 20

              mail {
                # The host name or address of the SMTP server; null disables email notifications.
                server = null

                # The encryption of the SMTP connection: "starttls", "tls" or "none". With the first two, nothing is sent unless the
                # connection is encrypted.
                security = starttls

                # The port of the SMTP server; null uses 587 for "starttls", 465 for "tls" and 25 for "none".
                port = null

                # A file with the CA certificates for verifying the SMTP server; null uses this host's trust store.
                bundle = null

                # The SMTP user name, and a file with the password. Set both, or leave both null to send without
                # authentication.
                user = null
                password-file = null

                # The sender address and the recipient addresses. Both are required when a server is set.
                from = null
                to = []
              }

              webhook {
                # The URL to which each notification is posted as a JSON object; null disables the webhook. Redirects are not followed.
                # A user name and password in the URL are sent with HTTP Basic authentication.
                url = null

                # A file with the CA certificates for verifying the webhook's server; null uses this host's trust store.
                bundle = null

                # A file with the secret for signing notifications; null sends them unsigned. The X-Trestle-Signature header contains
                # "sha256=" followed by the hexadecimal HMAC of the body. The headers of Standard Webhooks are sent too.
                secret-file = null
              }
            }
            """;

    /** The encryption of the SMTP connection. */
    public enum Security {
        /** Implicit TLS. */
        TLS,
        /** Mandatory STARTTLS. */
        STARTTLS,
        NONE
    }

    /**
     * The options for notifications by mail.
     *
     * @param bundle the file with the CA certificates for verifying the server, or null
     * @param password the file with the password, or null
     * @param nodeAddress the node's advertised host name or address, or null
     */
    public record Mail(
            String server,
            int port,
            Security security,
            @Nullable Path bundle,
            @Nullable String user,
            @Nullable Path password,
            String from,
            List<String> to,
            @Nullable String nodeAddress) {

        Mail withRecipients(List<String> recipients) {
            return new Mail(server, port, security, bundle, user, password, from, recipients, nodeAddress);
        }
    }

    /**
     * The options for notifications by webhook.
     *
     * @param bundle the file with the CA certificates for verifying the server, or null
     * @param secret the file with the signing secret, or null
     */
    public record Webhook(
            URI url, @Nullable Path bundle, @Nullable Path secret) {}

    public static NotificationConfig read(Options options) throws ConfigurationException {
        return new NotificationConfig(
                options.duration("trestle.alarms.gather", Duration.ofSeconds(1), Duration.ofHours(1)),
                options.count("trestle.alarms.per-hour", 1, 1000),
                mail(options),
                webhook(options));
    }

    /** Reads the CA certificates that the options name. The node itself reads them only when it sends a notification. */
    public void checkBundles() throws IOException {
        if (mail != null) {
            NotificationCredentialFiles.trust(mail.bundle(), "trestle.alarms.mail.bundle");
        }
        if (webhook != null) {
            NotificationCredentialFiles.trust(webhook.bundle(), "trestle.alarms.webhook.bundle");
        }
    }

    public List<ConfiguredSecret> secrets() {
        List<ConfiguredSecret> secrets = new ArrayList<>();
        Path password = mail == null ? null : mail.password();
        if (password != null) {
            secrets.add(new ConfiguredSecret(
                    "trestle.alarms.mail.password-file",
                    "it cannot send alarms by mail",
                    () -> NotificationCredentialFiles.reading(password, "password")));
        }
        Path key = webhook == null ? null : webhook.secret();
        if (key != null) {
            secrets.add(new ConfiguredSecret(
                    "trestle.alarms.webhook.secret-file",
                    "it cannot send alarms to the webhook",
                    () -> NotificationCredentialFiles.reading(key, "secret")));
        }
        return secrets;
    }

    private static @Nullable Mail mail(Options options) throws ConfigurationException {
        Security security = options.choice("trestle.alarms.mail.security", Security.class);
        int port = options.portOr(
                "trestle.alarms.mail.port",
                switch (security) {
                    case TLS -> 465;
                    case STARTTLS -> 587;
                    case NONE -> 25;
                });
        String server = options.textOrNull("trestle.alarms.mail.server");
        Path bundle = options.pathOrNull("trestle.alarms.mail.bundle");
        String user = options.textOrNull("trestle.alarms.mail.user");
        Path password = options.pathOrNull("trestle.alarms.mail.password-file");
        String from = options.textOrNull("trestle.alarms.mail.from");
        List<String> to = options.list(
                "trestle.alarms.mail.to",
                "a list of email addresses, such as [\"ops@example.com\"]",
                NotificationConfig::address);
        if (server == null) {
            return null;
        }
        String host = IdnConverter.host(server);
        try {
            IdnConverter.requireAscii(host);
        } catch (IllegalArgumentException ambiguous) {
            throw options.invalid("trestle.alarms.mail.server", "a host name in its xn-- form");
        }
        String sender = from == null ? "" : IdnConverter.mailAddress(from);
        if (!isAddress(sender)) {
            throw options.invalid("trestle.alarms.mail.from", "an email address, such as trestle@example.com");
        }
        if (to.isEmpty()) {
            throw options.invalid("trestle.alarms.mail.to", "at least one email address");
        }
        if ((user == null) != (password == null)) {
            throw options.invalid("trestle.alarms.mail.user", "set together with trestle.alarms.mail.password-file");
        }
        String node = options.textOrNull("trestle.node.address");
        return new Mail(
                host,
                port,
                security,
                bundle,
                user,
                password,
                sender,
                to,
                node == null ? null : IdnConverter.host(node));
    }

    private static String address(String typed) {
        String text = IdnConverter.mailAddress(typed);
        if (!isAddress(text)) {
            throw new IllegalArgumentException("invalid email address");
        }
        return text;
    }

    private static boolean isAddress(String text) {
        try {
            new InternetAddress(text, true).validate();
            return text.indexOf('@') > 0 && text.chars().noneMatch(Character::isISOControl);
        } catch (AddressException failure) {
            return false;
        }
    }

    private static @Nullable Webhook webhook(Options options) throws ConfigurationException {
        String url = options.textOrNull("trestle.alarms.webhook.url");
        Path bundle = options.pathOrNull("trestle.alarms.webhook.bundle");
        Path secret = options.pathOrNull("trestle.alarms.webhook.secret-file");
        if (url == null) {
            return null;
        }
        try {
            URI parsed = URI.create(IdnConverter.url(url));
            WebhookUrl.of(parsed); // The result is unused; the call throws if the URL is invalid.
            return new Webhook(parsed, bundle, secret);
        } catch (IllegalArgumentException failure) {
            throw options.invalid(
                    "trestle.alarms.webhook.url",
                    "a URL, such as https://chat.example.com/hooks/1 or https://user:password@chat.example.com/hook, "
                            + "with special characters percent-encoded, and a host name with \u00df in its xn-- form");
        }
    }
}
