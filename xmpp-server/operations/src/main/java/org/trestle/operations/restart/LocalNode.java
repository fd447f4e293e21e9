package org.trestle.operations.restart;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.ConsoleServer;

/** The node in a data directory of this host, together with the way to restart it. */
final class LocalNode implements RestartTarget {
    private final Path data;
    private final ConsoleRequest request;
    private final @Nullable FileTime started;

    /** The node's service, or null if the operator's command restarts it. */
    private final @Nullable SystemdService service;

    private LocalNode(Path data, ConsoleRequest request, @Nullable SystemdService service) {
        this.data = data;
        this.request = request;
        this.service = service;
        this.started = socketTime();
    }

    /** Throws if no node answers, or if this process could not restart it. */
    static LocalNode find(Path data, ConsoleRequest request) throws ConsoleException {
        call(data, "xmpp cluster status", OutputStream.nullOutputStream());
        if (request.has(RestartCommand.COMMAND)) {
            return new LocalNode(data, request, null);
        }
        SystemdService service;
        try {
            service = SystemdService.of(RunningProcess.in(data));
        } catch (IOException unknown) {
            throw new ConsoleException(
                    "the node was not restarted, because it is not the main process of a systemd service ("
                            + unknown.getMessage() + "); add --command with a shell command that stops the node "
                            + "and starts it in the background",
                    unknown);
        }
        service.requireRestartable();
        return new LocalNode(data, request, service);
    }

    @Override
    public Map<String, @Nullable Object> query(String command) throws ConsoleException {
        return call(data, command, OutputStream.nullOutputStream());
    }

    @Override
    public void execute(String command) throws ConsoleException {
        call(data, command, Programs.utf8(FileDescriptor.err));
    }

    private static Map<String, @Nullable Object> call(Path data, String command, OutputStream progress)
            throws ConsoleException {
        List<String> words = new ArrayList<>(List.of(command.split(" ")));
        words.addAll(List.of("--json", "--node", data.toString()));
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        int exit;
        try {
            exit = CommandLineClient.type("trestle", words, output, progress);
        } catch (IOException failure) {
            throw new ConsoleException(ErrorCategory.BUSY, "cannot reach the node: " + failure.getMessage(), failure);
        }
        Map<String, @Nullable Object> result = Objects.requireNonNullElse(Json.read(output.toString(UTF_8)), Map.of());
        if (exit == 0) {
            return result;
        }
        throw new ConsoleException(
                Stream.of(ErrorCategory.values())
                        .filter(category -> category.code().equals(result.get("code")))
                        .findFirst()
                        .orElse(ErrorCategory.BUSY),
                String.valueOf(
                        result.getOrDefault("error", output.toString(UTF_8).strip())));
    }

    @Override
    public void restart() throws ConsoleException {
        if (service != null) {
            service.restart();
            return;
        }
        // Standard output is reserved for the result.
        ProcessBuilder shell =
                new ProcessBuilder("/bin/sh", "-c", "exec >&2\n" + request.option(RestartCommand.COMMAND)).inheritIO();
        try {
            int exit = Await.withoutTimeout(shell.start().onExit()).exitValue();
            if (exit != 0) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "the restart command has failed with the status " + exit + "; run \"trestle doctor\"");
            }
        } catch (IOException failure) {
            throw new ConsoleException("cannot run the restart command: " + failure.getMessage(), failure);
        }
    }

    /** Each process creates its own socket. Unlike a process ID, that is also visible from outside a container. */
    @Override
    public boolean hasStopped() {
        return !Objects.equals(started, socketTime());
    }

    private @Nullable FileTime socketTime() {
        try {
            return Files.getLastModifiedTime(data.resolve(ConsoleServer.SOCKET));
        } catch (IOException closed) {
            return null;
        }
    }

    @Override
    public void pause(Duration time) throws ConsoleException {
        Await.withoutTimeout(new CompletableFuture<>().completeOnTimeout(time, time.toMillis(), TimeUnit.MILLISECONDS));
    }
}
