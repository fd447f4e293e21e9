package org.trestle.operations.diagnostics.alarms.notify;

import jakarta.mail.Address;
import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.SendFailedException;
import jakarta.mail.Session;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Date;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.eclipse.angus.mail.smtp.SMTPTransport;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.OutboundGate;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Mail;
import org.trestle.operations.diagnostics.alarms.notify.NotificationConfig.Security;

/** Sends notifications by SMTP. A recipient that the server refuses does not affect the others. */
record MailChannel(Mail config, Session session) implements NotificationChannel {
    private static final String TIMEOUT_MILLIS = "10000";

    /** A new session opens the library's JARs by name, and an upgrade may delete them before the first notification. */
    MailChannel(Mail config) {
        this(config, Session.getInstance(new Properties()));
    }

    @Override
    public String name() {
        return "mail by " + config.server() + ":" + config.port();
    }

    @Override
    public String send(AlarmNotification notice) throws IOException {
        OutboundGate.requireOpen();
        session.getProperties().putAll(properties());
        try (SMTPTransport transport = (SMTPTransport) session.getTransport("smtp")) {
            MimeMessage message = new MimeMessage(session);
            message.setFrom(new InternetAddress(config.from()));
            for (String to : config.to()) {
                message.addRecipient(Message.RecipientType.TO, new InternetAddress(to));
            }
            message.setSubject(notice.subject(), StandardCharsets.UTF_8.name());
            message.setText(notice.text(), StandardCharsets.UTF_8.name());
            message.setSentDate(Date.from(notice.at()));
            message.setHeader("Auto-Submitted", "auto-generated");
            message.saveChanges();
            Path password = config.password();
            transport.connect(
                    config.server(),
                    config.port(),
                    config.user(),
                    password == null ? null : NotificationCredentialFiles.secret(password, "password"));
            transport.sendMessage(message, message.getAllRecipients());
            return transport.getLastServerResponse().strip();
        } catch (MessagingException refused) {
            if (refused instanceof SendFailedException partial
                    && !addresses(partial.getValidSentAddresses()).isEmpty()) {
                List<String> deferred = addresses(partial.getValidUnsentAddresses());
                throw new PartialDeliveryException(
                        SmtpErrors.refusedRecipients(refused) + "; the message was accepted only for "
                                + String.join(", ", addresses(partial.getValidSentAddresses())),
                        deferred.isEmpty() ? null : new MailChannel(config.withRecipients(deferred), session),
                        refused);
            }
            throw new IOException(SmtpErrors.describe(refused, config), refused);
        }
    }

    private static List<String> addresses(Address @Nullable [] addresses) {
        return addresses == null
                ? List.of()
                : Stream.of(addresses).map(Address::toString).toList();
    }

    private Properties properties() throws IOException {
        Properties properties = new Properties();
        properties.setProperty("mail.smtp.localhost", EhloName.of(config));
        properties.setProperty("mail.smtp.sendpartial", "true");
        // The library derives the Message-ID from this address; by default it would use the unqualified host name.
        properties.setProperty("mail.from", config.from());
        properties.setProperty("mail.smtp.auth", Boolean.toString(config.user() != null));
        properties.setProperty("mail.smtp.ssl.enable", Boolean.toString(config.security() == Security.TLS));
        properties.setProperty("mail.smtp.starttls.enable", Boolean.toString(config.security() == Security.STARTTLS));
        properties.setProperty("mail.smtp.starttls.required", Boolean.toString(config.security() == Security.STARTTLS));
        properties.setProperty("mail.smtp.ssl.checkserveridentity", "true");
        if (config.security() != Security.NONE) {
            // Disable the library's fallback to Java's default trust store, which could accept a server that the
            // configured CAs reject.
            properties.setProperty("mail.smtp.socketFactory.fallback", "false");
            properties.put(
                    "mail.smtp.ssl.socketFactory",
                    NotificationCredentialFiles.trust(config.bundle(), "trestle.alarms.mail.bundle")
                            .getSocketFactory());
        }
        for (String what : new String[] {"connectiontimeout", "timeout", "writetimeout"}) {
            properties.setProperty("mail.smtp." + what, TIMEOUT_MILLIS);
        }
        return properties;
    }
}
