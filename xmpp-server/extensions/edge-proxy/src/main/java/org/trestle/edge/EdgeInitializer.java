package org.trestle.edge;

import com.typesafe.config.ConfigUtil;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import org.trestle.edge.protocol.EnrollmentRules;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Implements {@code trestle edge init}: it creates the configuration file and the key of an edge proxy, and issues the
 * token with which the cluster enrolls that edge.
 */
public final class EdgeInitializer {
    /** The configuration option that each command-line option sets. */
    public static final Map<String, String> OPTIONS = Map.of(
            "--inner", "edge.inner",
            "--outer", "edge.outer",
            "--public-address", "edge.public-address",
            "--turn-name", "turn.name",
            "--data", "edge.data");

    private EdgeInitializer() {}

    /** Returns the instructions for the operator. */
    public static String initialize(Path file, Map<String, String> given, boolean reset)
            throws ConfigurationException, ConsoleException, IOException {
        EdgeOptions options = configuration(file, given);
        EdgeConfig config = options.edge();
        RelayAddressPlan plan = EdgeAddresses.verify(config, options.turn());
        EdgeDataDirectory directory = new EdgeDataDirectory(config.data());
        if (!reset && directory.isEnrolled()) {
            throw new ConsoleException(
                    "it is already enrolled, and nothing was changed. With --reset, it disconnects from its "
                            + "cluster and prints a new token");
        }
        EnrollmentToken token;
        try {
            token = directory.initialize(Instant.now(), new SecureRandom());
            options.source().chosenPorts().save(config.data());
        } catch (FileSystemException unwritable) {
            throw new IOException(
                    config.data() + " (trestle.edge.data) cannot be written: " + describe(unwritable), unwritable);
        }
        InetAddress inner = config.inner().isAnyLocalAddress() ? plan.listen().get(0) : config.inner();
        String address = config.tunnelPort() == EnrollmentRules.DEFAULT_TUNNEL_PORT
                ? NetUtil.toAddressString(inner)
                : NetUtil.toSocketAddressString(NetUtil.toAddressString(inner), config.tunnelPort());
        return """
                The edge is configured in %s. Outside clients will reach it at %s.
                While the edge is running, enroll it with this command on any node. The token is valid once, for %s hours.

                  trestle edge add %s %s %s
                """.formatted(
                        file,
                        NetUtil.toAddressString(plan.advertisedAddress()),
                        EdgeDataDirectory.TOKEN_LIFETIME.toHours(),
                        suggestedName(options),
                        address,
                        token.encode());
    }

    private static String suggestedName(EdgeOptions options) {
        String host = options.node().node().name().toLowerCase(Locale.ROOT).split("\\.", 2)[0];
        return EnrollmentRules.isValidName(host) ? host : "edge1";
    }

    /**
     * Loads the edge proxy's configuration file. If the file is missing or empty, it is first created from the
     * command-line options. No file is created from invalid options.
     */
    private static EdgeOptions configuration(Path file, Map<String, String> given)
            throws ConfigurationException, ConsoleException, IOException {
        boolean exists = Files.exists(file);
        if (exists && Files.size(file) > 0) {
            EdgeOptions options = EdgeOptions.load(file);
            for (Map.Entry<String, String> option : given.entrySet()) {
                String name = "trestle." + OPTIONS.get(option.getKey());
                if (!value(option).equals(options.source().given().get(name))) {
                    throw new ConfigurationException(
                            file + " exists, so " + option.getKey() + " has no effect; set " + name + " in that file");
                }
            }
            return options;
        }
        StringBuilder text = new StringBuilder(
                "# The configuration of this edge. The file reference.conf describes the options in trestle.edge and trestle.turn.\n\ntrestle {\n");
        for (Map.Entry<String, String> option : given.entrySet()) {
            text.append("  ")
                    .append(OPTIONS.get(option.getKey()))
                    .append(" = ")
                    .append(value(option))
                    .append('\n');
        }
        try {
            Files.writeString(file, text.append("}\n"));
        } catch (FileSystemException unwritable) {
            throw new IOException(
                    file + " cannot be written: " + describe(unwritable)
                            + "; run this as root, or choose another file with --config",
                    unwritable);
        }
        try {
            EdgeOptions options = EdgeOptions.load(file);
            EdgeAddresses.verify(options.edge(), options.turn());
            return options;
        } catch (ConfigurationException | ConsoleException invalid) {
            if (exists) {
                Files.writeString(file, "");
            } else {
                Files.delete(file);
            }
            throw invalid;
        }
    }

    private static String value(Map.Entry<String, String> option) throws ConfigurationException {
        return ConfigUtil.quoteString(
                option.getKey().equals("--data")
                        ? Programs.path(option.getValue()).toAbsolutePath().toString()
                        : option.getValue());
    }

    private static String describe(FileSystemException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        return failure instanceof NoSuchFileException
                ? "its directory does not exist"
                : String.valueOf(failure.getMessage());
    }
}
