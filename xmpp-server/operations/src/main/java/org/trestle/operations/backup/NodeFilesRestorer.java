package org.trestle.operations.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.turn.TurnAdminOperations;
import org.trestle.operations.backup.NodeSettingsAndKeyFiles.Source;
import org.trestle.operations.xmpp.XmppAdminOperations;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Restores a former member's local files and settings on this node. A part that fails is reported and does not prevent
 * the others.
 */
final class NodeFilesRestorer {
    private final NodeSettingsAndKeyFiles own;
    private final XmppAdminOperations xmpp;
    private final TurnAdminOperations turn;
    private final LocalNodeSettingsManager changes;
    private final List<String> messages = new ArrayList<>();

    NodeFilesRestorer(
            NodeSettingsAndKeyFiles own,
            XmppAdminOperations xmpp,
            TurnAdminOperations turn,
            LocalNodeSettingsManager changes) {
        this.own = own;
        this.xmpp = xmpp;
        this.turn = turn;
        this.changes = changes;
    }

    /** One step of restoring a node's files and settings. If it fails, the other steps still run. */
    @FunctionalInterface
    private interface Part {
        void run() throws ConsoleException, IOException, PkiException;
    }

    /**
     * Restores the files and settings of a member in the backup onto this node. Returns a message for each step that
     * failed or needs the operator's attention.
     */
    List<String> restore(BackupManifest.Member member) {
        Map<String, byte[]> files = member.files();
        if (files == null) {
            return List.of("the backup has no certificate of " + member.name()
                    + ", which did not respond when it was made; install one with \"xmpp certs\"");
        }
        // Listening addresses and DNS resolvers are restored only if this host has the former member's address, because
        // they would not work elsewhere.
        boolean sameAddress = own.address().equals(member.address());
        attempt("the files of \"pki list\"", () -> area(files));
        attempt("the settings of this node", () -> settings(files, sameAddress));
        attempt("the certificate", () -> certificate(files, sameAddress));
        attempt("the relay's settings", () -> turn.change(relay(files, sameAddress)));
        return messages;
    }

    private void attempt(String subject, Part part) {
        try {
            part.run();
        } catch (ConsoleException | IOException | PkiException refused) {
            messages.add(subject + " could not be restored: " + refused.getMessage());
        }
    }

    private void area(Map<String, byte[]> files) throws PkiException {
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            if (file.getKey().startsWith("pki/")) {
                own.area().store(file.getKey().substring("pki/".length()), file.getValue());
            }
        }
    }

    /**
     * Restores the XMPP certificate of the member that this node replaces. If that certificate came from the member's
     * configuration file, it is restored only if this node's configuration file specifies no certificate.
     */
    private void certificate(Map<String, byte[]> files, boolean sameAddress)
            throws ConsoleException, IOException, PkiException {
        LocalNodeSettings.Certificate found = install(files, Source.XMPP_INSTALLED);
        if (found == null && !own.isConfigured(Source.XMPP_CONFIGURED)) {
            found = install(files, Source.XMPP_CONFIGURED);
            List<PkiFile> selfSigned = NodeSettingsAndKeyFiles.of(files, Source.XMPP_SELF_SIGNED);
            if (!selfSigned.isEmpty() && sameAddress) {
                changes.runAndWait(() -> own.selfSigned(selfSigned));
                if (xmpp.enabled()) {
                    xmpp.restart();
                }
                return;
            }
            // Restore the former member's self-signed certificate as an operator-installed certificate. The certificate
            // names another host, so this node would regenerate it if it were stored as the node's own self-signed
            // certificate.
            found = found == null ? install(files, Source.XMPP_SELF_SIGNED) : found;
        }
        if (found != null) {
            xmpp.change(xmpp.state().withCertificate(found));
        }
    }

    private LocalNodeSettings.@Nullable Certificate install(Map<String, byte[]> files, Source source)
            throws PkiException {
        List<PkiFile> found = NodeSettingsAndKeyFiles.of(files, source);
        return found.size() < 2
                ? null
                : new LocalNodeSettings.Certificate(
                        found.get(0).name(),
                        found.get(1).name(),
                        found.size() < 3 ? null : found.get(2).name(),
                        own.area().install(found),
                        List.of());
    }

    private static LocalNodeSettings saved(Map<String, byte[]> files) throws IOException {
        byte[] settings = files.get(NodeSettingsAndKeyFiles.SETTINGS);
        return settings == null
                ? LocalNodeSettings.NEW
                : LocalNodeSettings.of(new String(settings, StandardCharsets.UTF_8), NodeSettingsAndKeyFiles.SETTINGS);
    }

    private void settings(Map<String, byte[]> files, boolean sameAddress) throws ConsoleException, IOException {
        LocalNodeSettings saved = saved(files);
        LocalNodeSettings after = xmpp.state().withEnabled(saved.enabled());
        xmpp.change(sameAddress ? after.withListen(saved.listen()).withDns(saved.dns()) : after);
        if (!saved.enabled()) {
            messages.add("XMPP is disabled on this node, as in the backup; start it with \"xmpp enable\"");
        }
    }

    private LocalTurnSettings relay(Map<String, byte[]> files, boolean sameAddress) throws IOException, PkiException {
        LocalTurnSettings saved = saved(files).turn();
        LocalNodeSettings.Certificate certificate = install(files, Source.TURN_INSTALLED);
        if (certificate == null && !own.isConfigured(Source.TURN_CONFIGURED)) {
            certificate = install(files, Source.TURN_CONFIGURED);
        }
        LocalTurnSettings after = sameAddress ? saved : turn.state();
        Boolean enabled = saved.enabled();
        return (enabled == null ? after : after.withEnabled(enabled)).withCertificate(certificate);
    }
}
