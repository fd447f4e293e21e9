package org.trestle.feature.jitsi.admin;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** The commands that turn the optional features of an installation's meetings on and off. */
final class MeetingSettingCommands {
    private static final int MAX_NAME_CHARS = 200;

    private final Cluster cluster;

    MeetingSettingCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    static List<CommandDefinition<MeetingSettingCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp jitsi configure",
                        "<domain> [--wait-for-host SWITCH] [--transcription SWITCH]",
                        "--wait-for-host: guests wait in the lobby for a user with an account or a token; "
                                + "--transcription: moderators can have the videobridges transcribe a meeting",
                        MeetingSettingCommands::configure),
                CommandDefinition.transaction(
                        "xmpp jitsi files enable",
                        "<domain> <key-file> [--issuer NAME] [--key-id ID]",
                        "offers file sharing; key-file: the RSA private key that signs the tokens for the file server",
                        MeetingSettingCommands::enableFiles),
                CommandDefinition.transaction(
                        "xmpp jitsi files disable",
                        "<domain>",
                        "stops offering file sharing, and deletes the key",
                        MeetingSettingCommands::disableFiles));
    }

    private Confirmation configure(ConsoleRequest request) throws ConsoleException {
        JitsiInstallation installation = JitsiCommands.installation(cluster, request);
        Change.Builder change = Change.of();
        List<String> states = new ArrayList<>();
        for (JitsiSwitch each : JitsiSwitch.values()) {
            String option = "--" + each.id();
            boolean on = request.has(option) ? request.isOn(option) : each.isOn(cluster.tables(), installation);
            if (request.has(option)) {
                each.put(change, installation, on);
            }
            states.add(each.id() + (on ? " is on" : " is off"));
        }
        if (!change.build().ops().isEmpty()) {
            commit(change);
        }
        return Confirmation.of("for " + installation.domain() + ", " + String.join(", and ", states));
    }

    private Confirmation enableFiles(ConsoleRequest request) throws ConsoleException, IOException {
        String domain = JitsiCommands.installation(cluster, request).domain();
        String file = request.argument(1);
        FileTokenKey key = FileTokenKey.parse(
                name(request, "--issuer", domain),
                name(request, "--key-id", domain),
                request.terminal().file(file));
        if (key == null) {
            throw new ConsoleException(file + " is not an unencrypted RSA private key of 2048 to 4096 bits;"
                    + " create one with: openssl genrsa -out FILE 2048. Nothing was changed");
        }
        commit(FileTokenKey.put(Change.of(), domain, key));
        return Confirmation.of(
                "participants of " + domain + " get RS256 tokens for the audience file-sharing, with the issuer "
                        + key.issuer() + " and the key ID " + key.keyId() + "; give the public key to the file server");
    }

    private static String name(ConsoleRequest request, String option, String fallback) throws ConsoleException {
        String name = Objects.requireNonNullElse(request.option(option), fallback);
        if (name.isBlank() || name.length() > MAX_NAME_CHARS) {
            throw new ConsoleException(
                    option + " must have 1 to " + MAX_NAME_CHARS + " characters; nothing was changed");
        }
        return name;
    }

    private Confirmation disableFiles(ConsoleRequest request) throws ConsoleException {
        String domain = JitsiCommands.installation(cluster, request).domain();
        if (FileTokenKey.of(cluster.tables(), domain) == null) {
            return Confirmation.of(domain + " offers no file sharing; nothing was changed");
        }
        commit(FileTokenKey.put(Change.of(), domain, null));
        return Confirmation.of(domain + " no longer offers file sharing");
    }

    private void commit(Change.Builder change) throws ConsoleException {
        Await.appliedEverywhere(cluster, cluster.tables().commit(change.build()));
    }
}
