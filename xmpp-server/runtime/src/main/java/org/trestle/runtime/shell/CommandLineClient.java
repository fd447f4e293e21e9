package org.trestle.runtime.shell;

import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The client behind the programs xmpp, turn, pki, user and dns. It finds the node's socket, sends the command line,
 * prints the response, and prompts for secrets on behalf of the node.
 *
 * <p>This class avoids lambdas and string concatenation with {@code +}, because the JVM links them at first use, which
 * would make a command about a third slower.
 */
public final class CommandLineClient {
    public static final String DEFAULT_DIRECTORY = "/var/lib/trestle";
    static final String SOCKET = "admin.sock";
    private static final String UNREACHABLE = "unreachable";

    /** Java puts this character in place of bytes that are invalid in the locale, which the launcher sets to C.UTF-8. */
    private static final char REPLACEMENT_CHARACTER = '\uFFFD';

    /** The option of a status command for monitoring systems; see {@code CheckResult}. */
    static final String CHECK_OPTION = "--check";

    private static final int EXIT_NOT_SERVING = 2;

    /** Monitoring systems allow 10 s, which must also cover the start of Java. */
    private static final long CHECK_TIMEOUT_MILLIS = 7000;

    private static final String USAGE = """
            trestle run [--config FILE] [--node DIR]   runs a node in the foreground
            trestle dev [--json]                       runs a throw-away node for tests
            trestle prepare [--quick]                  makes nodes start faster; run it once after installing
            trestle turn --config FILE                 runs a standalone TURN relay
            trestle bridge --config FILE               runs the call bridge that hosts spaces
            trestle edge init | run [--config FILE]    prepares and runs an edge in the DMZ ("trestle edge --help")
            trestle config check [--config FILE]       checks a node's configuration without starting anything
            trestle doctor [--config FILE]             diagnoses problems, even when no node is running
            trestle data set-aside [--node DIR]        makes a stopped node a new one, and keeps its data
            trestle version                            prints the installed version and its commit
            trestle manual PAGE                        prints a manual page: trestle, xmpp or trestle.conf
            trestle completion                         prints the completion script for bash and zsh
            xmpp [--node DIR] COMMAND                  users, call bridges, domains, and the cluster (xmpp cluster ...)
            turn [--node DIR] COMMAND                  the TURN relay
            pki  [--node DIR] COMMAND                  keys and certificates
            dns  [--node DIR] COMMAND                  DNS records and the resolver
            user [--node DIR] COMMAND                  operator accounts for the web console, the API and SSH
            probe [--node DIR] COMMAND                 tests connections to this node step by step
            backup [--node DIR] COMMAND                backs up and restores the cluster
            support [--node DIR] COMMAND               collects diagnostics from all nodes
            syslog [--node DIR] COMMAND                the node's log and its syslog servers
            trestle space|call|bridge COMMAND          spaces, their live calls, and the call bridge that hosts them
            trestle settings export|diff|apply         the settings of the cluster as one file
            trestle [--node DIR] COMMAND               any of these commands, and those that begin with "node"
            DIR is the node's data directory; default: $TRESTLE_NODE, then that of the service, then /var/lib/trestle
            Every program takes --version and help; the commands are:
            """;

    private final OutputStream out;
    private final OutputStream err;
    private final String program;
    private @Nullable OperatorFileWriter writing;
    private boolean json;
    private boolean check;

    /** Returns one line for each program, with its purpose. */
    public static String usage() {
        return USAGE;
    }

    private CommandLineClient(String program) {
        this(program, new FileOutputStream(FileDescriptor.out), new FileOutputStream(FileDescriptor.err));
    }

    private CommandLineClient(String program, OutputStream out, OutputStream err) {
        this.program = program;
        this.out = out;
        this.err = err;
    }

    /** The first argument is the name of the program; the others are its command line. */
    public static void main(String[] arguments) throws IOException {
        String program = arguments.length == 0 ? "trestle" : arguments[0];
        CommandLineClient client = new CommandLineClient(program);
        List<String> commandLine = new ArrayList<>(List.of(arguments));
        int exit = client.run(commandLine.subList(Math.min(1, commandLine.size()), commandLine.size()));
        // Nothing is left to clean up, so the program calls halt() and not exit(), which saves the time of a JVM
        // shutdown.
        Runtime.getRuntime().halt(exit);
    }

    /** Runs a command as the named program would, and returns its exit status. */
    public static int type(String program, List<String> words) throws IOException {
        return new CommandLineClient(program).run(new ArrayList<>(words));
    }

    /** Like {@link #type(String, List)}, but writes to these streams. */
    public static int type(String program, List<String> words, OutputStream out, OutputStream err) throws IOException {
        return new CommandLineClient(program, out, err).run(new ArrayList<>(words));
    }

    /** Returns whether a node runs in the data directory, even if the current user may not connect to it. */
    public static boolean isRunning(Path data) {
        return NodeProcessProbe.isLocked(data) || UnreachableNodeDiagnosis.listens(data.resolve(SOCKET));
    }

    private int run(List<String> commandLine) throws IOException {
        json = commandLine.contains("--json");
        check = commandLine.contains(CHECK_OPTION);
        String directory = DataDirectoryLocator.find();
        for (int i = 0; i < commandLine.size(); i++) {
            String word = commandLine.get(i);
            if (word.indexOf(REPLACEMENT_CHARACTER) >= 0) {
                return fail(
                        "argument "
                                .concat(Integer.toString(i + 1))
                                .concat(" after ")
                                .concat(program)
                                .concat(
                                        " is not valid UTF-8; set the terminal or the script to UTF-8, and check that the host has the locale C.UTF-8"));
            }
            if (word.equals("--")) {
                break;
            }
            if (word.startsWith("--node=")) {
                directory = word.substring("--node=".length());
                commandLine.remove(i--);
            } else if (word.equals("--node")) {
                if (i + 1 == commandLine.size()) {
                    return fail("--node must be followed by the data directory of a node");
                }
                directory = commandLine.get(i + 1);
                commandLine.remove(i + 1);
                commandLine.remove(i--);
            }
        }
        if ((!commandLine.isEmpty() && commandLine.get(0).equals("--version"))
                || (program.equals("trestle") && commandLine.equals(List.of("version")))) {
            return version();
        }
        if (program.equals("trestle")
                && asksForHelp(commandLine)
                && (commandLine.contains("--all") ? commandLine.size() == 2 : commandLine.size() < 2 && !isScreen())) {
            out.write(utf8(USAGE));
        }
        if (program.equals("trestle")
                && !commandLine.isEmpty()
                && isManual(commandLine.get(0))
                && !commandLine.contains("--help")) {
            return withAllJars("manual", commandLine, "the manual is missing");
        }
        return run(Path.of(directory).toAbsolutePath().normalize(), commandLine);
    }

    private int run(Path directory, List<String> commandLine) throws IOException {
        Path socket = directory.resolve(SOCKET);
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CHECK_TIMEOUT_MILLIS);
        if (!ResponsivenessProbe.responds(directory)) {
            return withoutNode(commandLine, silence(directory));
        }
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            try {
                ConsoleSocketAddress.connect(channel, socket);
            } catch (IOException refused) {
                // A user who may not ask the node learns nothing about its health.
                check &= !UnreachableNodeDiagnosis.isForbidden(directory, socket);
                return withoutNode(commandLine, UnreachableNodeDiagnosis.explain(program, directory, socket));
            }
            if (check) {
                new ChannelDeadline(channel, deadline).start();
            }
            return exchange(channel, commandLine);
        } catch (ClosedChannelException timedOut) {
            return unreachable(silence(directory));
        } catch (IOException exception) {
            return unreachable("the node in "
                    .concat(directory.toString())
                    .concat(" closed the connection: it stopped or was killed. See its log for the cause."));
        }
    }

    private static String silence(Path directory) {
        return ResponsivenessProbe.description(directory).concat(": ").concat(ResponsivenessProbe.remedy(directory));
    }

    /** Reports a node that has stopped or hangs. It serves no clients, which is the answer to {@code --check}. */
    private int unreachable(String reason) throws IOException {
        int exit = fail(UNREACHABLE, reason);
        return check ? EXIT_NOT_SERVING : exit;
    }

    /** Returns whether the command line asks for help, by the same rules that the node applies. */
    private boolean asksForHelp(List<String> commandLine) {
        if (commandLine.isEmpty()) {
            return program.equals("trestle");
        }
        return commandLine.contains("--help")
                || commandLine.contains("-h")
                || commandLine.get(0).equals("help")
                || commandLine.getLast().equals("help");
    }

    /** Returns whether this process runs on a terminal. Without the launcher's property, some Java versions always have a console. */
    @SuppressWarnings("SystemConsoleNull")
    public static boolean isScreen() {
        return "java.base".equals(System.getProperty("jdk.console")) && System.console() != null;
    }

    private static boolean isManual(String word) {
        return word.equals("manual") || word.equals("completion");
    }

    /**
     * Handles a command when no node is reachable. A request for help is answered locally, with every command of this
     * version; any other command fails with {@code reason}.
     */
    private int withoutNode(List<String> commandLine, String reason) throws IOException {
        return asksForHelp(commandLine) ? withAllJars("show", commandLine, reason) : unreachable(reason);
    }

    private int withAllJars(String method, List<String> commandLine, String reason) throws IOException {
        try {
            return (Integer) Class.forName("org.trestle.node.Help", true, withAllJars())
                    .getMethod(method, String.class, List.class, OutputStream.class)
                    .invoke(null, program, commandLine, out);
        } catch (ReflectiveOperationException | LinkageError failure) {
            return fail(reason);
        }
    }

    /**
     * Returns a class loader for all jars in the directory of this program's jar. They are not on the class path,
     * because that would slow down the start of every command.
     */
    private static ClassLoader withAllJars() throws IOException {
        Path own = Path.of(System.getProperty("java.class.path").split(File.pathSeparator, 2)[0]);
        if (!Files.isRegularFile(own)) {
            return CommandLineClient.class.getClassLoader();
        }
        List<URL> jars = new ArrayList<>();
        try (DirectoryStream<Path> all =
                Files.newDirectoryStream(own.toAbsolutePath().getParent(), "*.jar")) {
            for (Path jar : all) {
                jars.add(jar.toUri().toURL());
            }
        }
        return new URLClassLoader(jars.toArray(new URL[0]), ClassLoader.getPlatformClassLoader());
    }

    private int exchange(SocketChannel channel, List<String> commandLine) throws IOException {
        try {
            return answerAll(channel, commandLine);
        } finally {
            if (writing != null) {
                writing.end();
            }
        }
    }

    private int answerAll(SocketChannel channel, List<String> commandLine) throws IOException {
        byte[][] parts = new byte[commandLine.size() + 2][];
        parts[0] = utf8(program);
        parts[1] = utf8(System.getProperty("user.dir"));
        for (int i = 0; i < commandLine.size(); i++) {
            parts[i + 2] = utf8(commandLine.get(i));
        }
        ConsoleFrames.send(channel, ConsoleFrames.COMMAND, ConsoleFrames.join(parts));
        while (true) {
            ByteBuffer frame = ConsoleFrames.receive(channel);
            byte type = frame.get();
            switch (type) {
                case ConsoleFrames.OUT:
                    out.write(ConsoleFrames.bytes(frame));
                    break;
                case ConsoleFrames.ERR:
                    err.write(ConsoleFrames.bytes(frame));
                    break;
                case ConsoleFrames.CONTENT:
                    if (writing != null) {
                        writing.write(frame);
                    }
                    break;
                case ConsoleFrames.EXIT:
                    return frame.get();
                default:
                    answer(channel, type, frame);
            }
        }
    }

    private void answer(SocketChannel channel, byte type, ByteBuffer request) throws IOException {
        byte[] answer;
        try {
            if (type == ConsoleFrames.READ) {
                answer = OperatorFileReader.read(ConsoleFrames.text(request));
            } else if (type == ConsoleFrames.ASK) {
                answer = ask(ConsoleFrames.text(request));
            } else if (type == ConsoleFrames.READ_CHUNK) {
                byte[][] parts = ConsoleFrames.split(ConsoleFrames.bytes(request));
                answer = OperatorFileReader.chunk(
                        new String(parts[0], StandardCharsets.UTF_8),
                        ByteBuffer.wrap(parts[1]).getLong());
            } else if (type == ConsoleFrames.VARIABLE) {
                answer = variable(ConsoleFrames.text(request));
            } else if (type == ConsoleFrames.IS_SCREEN) {
                answer = new byte[isScreen() ? 1 : 0];
            } else if (type == ConsoleFrames.LIST) {
                answer = OperatorFileReader.list(ConsoleFrames.text(request));
            } else if (type == ConsoleFrames.CREATE) {
                byte[][] parts = ConsoleFrames.split(ConsoleFrames.bytes(request));
                writing = OperatorFileWriter.open(new String(parts[0], StandardCharsets.UTF_8), parts[1].length > 0);
                answer = new byte[0];
            } else if (type == ConsoleFrames.FINISH && writing != null) {
                answer = utf8(writing.finish());
            } else {
                throw new TerminalException(
                        "this program is older than the node; use the program that was installed with the node");
            }
        } catch (TerminalException refusal) {
            ConsoleFrames.send(channel, ConsoleFrames.REFUSAL, String.valueOf(refusal.getMessage()));
            return;
        }
        ConsoleFrames.send(channel, ConsoleFrames.ANSWER, answer);
    }

    // The null check of System.console() is needed: with -Djdk.console=java.base, which the launcher sets, it returns
    // null without a terminal.
    @SuppressWarnings("SystemConsoleNull")
    static byte[] ask(String prompt) throws TerminalException {
        // The console reads its encoding once, when it is first created. The name of the property depends on the Java
        // version.
        System.setProperty("sun.stdout.encoding", "UTF-8");
        System.setProperty("stdout.encoding", "UTF-8");
        System.setProperty("stdin.encoding", "UTF-8");
        java.io.Console console = System.console();
        if (console == null) {
            throw new TerminalException("there is no terminal to prompt on");
        }
        char[] line = console.readPassword("%s", prompt);
        if (line == null) {
            throw new TerminalException("nothing was typed");
        }
        String text = new String(line);
        if (text.indexOf(REPLACEMENT_CHARACTER) >= 0) {
            throw new TerminalException("the input is not valid UTF-8; set the terminal to UTF-8");
        }
        return utf8(text);
    }

    private static byte[] variable(String name) throws TerminalException {
        String value = System.getenv(name);
        if (value == null || value.isEmpty()) {
            throw new TerminalException(
                    "the variable ".concat(name).concat(" is not set; sudo passes it on only with --preserve-env"));
        }
        return utf8(value);
    }

    private int version() throws IOException {
        out.write(utf8("Trestle "
                .concat(BuildInfo.CURRENT.text())
                .concat(", Java ")
                .concat(System.getProperty("java.version"))
                .concat("\n")));
        return 0;
    }

    /** Returns the JSON result of a command that has not reached the dispatcher. This program has no JSON library on its class path. */
    public static String failureJson(String code, String message) {
        StringBuilder text = new StringBuilder("{\"success\":false,\"error\":\"");
        for (int i = 0; i < message.length(); i++) {
            char each = message.charAt(i);
            if (each < ' ' || each > '~') {
                text.append("\\u").append(HexFormat.of().toHexDigits(each));
            } else {
                text.append(each == '"' || each == '\\' ? "\\" : "").append(each);
            }
        }
        return text.append("\",\"code\":\"").append(code).append("\"}\n").toString();
    }

    private int fail(String message) throws IOException {
        return fail("invalid", message);
    }

    private int fail(String code, String message) throws IOException {

        err.write(utf8(program.concat(": ").concat(message).concat("\n")));
        if (json) {
            out.write(utf8(failureJson(code, message)));
        }
        return 1;
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
