package org.trestle.node.bridge.janus.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/**
 * Writes the configuration files for the Janus process that the call bridge runs. That process reads nothing from
 * {@code /etc/janus}.
 */
public final class JanusConfigWriter {
    private static final String HEADER = "# The call bridge rewrites this file whenever it starts Janus.\n";

    /**
     * The template of Janus's main configuration file. Full trickle ICE is enabled so that an SDP answer does not wait
     * for a failed TURN relay. ICE-lite must stay off, because Janus would then offer no relay candidates.
     */
    private static final String CORE = """
            general: {
              plugins_folder = %s
              transports_folder = %s
              events_folder = %s
              loggers_folder = %3$s
              api_secret = %s
              debug_level = 3
              debug_colors = false
              hide_dependencies = true
              exit_on_dl_error = true
            }
            nat: {
              full_trickle = true
              ignore_mdns = true
              turn_rest_api = %s
              turn_rest_api_method = "GET"
              turn_rest_api_timeout = 2
            }
            """;

    private static final String WEB_SOCKETS = """
            general: {
              json = "compact"
              ws = true
              ws_ip = "%s"
              ws_port = %s
              wss = false
            }
            admin: {
              admin_ws = false
              admin_wss = false
            }
            """;

    private static final String VIDEO_ROOM = """
            general: {
              string_ids = true
            }
            """;

    private final JanusInstallation installation;
    private final Path directory;
    private final String turnUrl;

    /** @param turnUrl where Janus asks for TURN credentials */
    public JanusConfigWriter(JanusInstallation installation, Path directory, String turnUrl) {
        this.installation = installation;
        this.directory = directory.toAbsolutePath();
        this.turnUrl = turnUrl;
    }

    /** Writes the files, which only the bridge's user can read, and returns the command that starts Janus with them. */
    List<String> write(InetSocketAddress control, String secret) throws IOException {
        Files.createDirectories(directory);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
        String core = CORE.formatted(
                quote(linkModule("plugins", installation.videoRoom())),
                quote(linkModule("transports", installation.webSockets())),
                quote(Files.createDirectories(directory.resolve("empty"))),
                quote(secret),
                quote(turnUrl));
        Files.writeString(directory.resolve("janus.jcfg"), HEADER + core);
        Files.writeString(
                directory.resolve("janus.transport.websockets.jcfg"),
                HEADER + WEB_SOCKETS.formatted(control.getAddress().getHostAddress(), control.getPort()));
        Files.writeString(directory.resolve("janus.plugin.videoroom.jcfg"), HEADER + VIDEO_ROOM);
        return List.of(
                installation.setpriv().toString(),
                "--pdeathsig",
                "KILL",
                installation.program().toString(),
                "--configs-folder=" + directory,
                "--config=" + directory.resolve("janus.jcfg"));
    }

    /** Returns the directory of the configuration files, which only the bridge's user can read. */
    Path directory() {
        return directory;
    }

    /**
     * Creates a folder that contains a link to just one Janus module, because Janus loads every module that it finds in
     * a folder.
     */
    private Path linkModule(String folder, Path module) throws IOException {
        Path modules = Files.createDirectories(directory.resolve(folder));
        Path link = modules.resolve(module.getFileName());
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, module);
        return modules;
    }

    private static String quote(Object value) {
        return '"' + value.toString().replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
