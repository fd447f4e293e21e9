package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.PeerSystem;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.server.BenchmarkCertificate;

/** Runs coturn's {@code turnserver} in RFC-compliant mode, with one relay thread and the same port range as Trestle. */
final class CoturnServer implements TurnBenchmarkServer {
    private static final int PLAIN = 23478;
    private static final int SECURED = 25349;

    /** Matches the version number, optionally preceded by the program name. */
    private static final Pattern RELEASE = Pattern.compile("^(?i:coturn[ -]*|turnserver[ -]*)?v?(\\d+\\.[0-9.]*\\d)");

    private final Path program;
    private final Path directory;
    private final String name;
    private final String help;
    private final ServerProcess process = new ServerProcess();

    /**
     * @param name the name shown in the results table
     * @param directory the directory for the server's files
     */
    CoturnServer(Path program, String name, Path directory) throws IOException {
        this.program = program;
        this.directory = directory;
        this.name = name;
        this.help = ServerProcess.help(program.toString());
    }

    /** Returns the program's version, such as "4.6.1", or an empty string if it does not run or is not coturn. */
    static String release(Path program) {
        String output = ServerProcess.outputOrEmpty(program.toString(), "--version");
        Matcher number = RELEASE.matcher(output);
        return number.find() ? number.group(1) : "";
    }

    @Override
    public String name() {
        return name;
    }

    /**
     * Returns the Debian package version, or the path of the executable if it is not Debian's. The coturn version is
     * omitted, because {@code name()} already includes it.
     */
    @Override
    public String version() {
        String debian = program.equals(PeerSystem.TURNSERVER) ? PeerSystem.version("coturn") : "";
        return debian.isEmpty() ? "(" + program + ")" : "(Debian " + debian + ")";
    }

    @Override
    public void start() throws IOException {
        Files.createDirectories(directory);
        process.start(
                CpuAffinity.first(command(BenchmarkCertificate.create(directory, "bench.local"))
                        .toArray(String[]::new)),
                directory.resolve("log"));
        process.awaitPort(plain());
    }

    /** Returns the command line. */
    List<String> command(BenchmarkCertificate keys) {
        List<String> arguments = new ArrayList<>(List.of(
                program.toString(),
                "-n",
                "-m",
                "1",
                "-L",
                "127.0.0.1",
                "-E",
                "127.0.0.1",
                "-p",
                Integer.toString(PLAIN),
                "--tls-listening-port",
                Integer.toString(SECURED),
                "--cert",
                keys.certificate().toString(),
                "--pkey",
                keys.key().toString(),
                "--lt-cred-mech",
                "-u",
                USER + ":" + PASSWORD,
                "-r",
                "bench.local",
                "--allow-loopback-peers",
                "--min-port",
                "24000",
                "--max-port",
                "29999",
                "--no-stdout-log",
                "--log-file",
                "/dev/null",
                "--pidfile",
                directory.resolve("pid").toString(),
                "--userdb",
                directory.resolve("db").toString()));
        // Pass these options only if the program's help text lists them. Newer coturn versions disable DTLS and the CLI
        // by default, and the newest ones exit when given these options.
        for (String option : List.of("--no-dtls", "--no-cli")) {
            if (Pattern.compile("(?m)^\\s*" + option + "\\s").matcher(help).find()) {
                arguments.add(option);
            }
        }
        return arguments;
    }

    @Override
    public void stop() throws IOException {
        process.stop();
    }

    @Override
    public List<Long> processes() {
        return process.ids();
    }

    @Override
    public InetSocketAddress plain() {
        return new InetSocketAddress("127.0.0.1", PLAIN);
    }
}
