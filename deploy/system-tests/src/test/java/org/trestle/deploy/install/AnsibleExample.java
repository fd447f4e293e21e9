package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.Shell;

/** A copy of the shipped Ansible example. Only its addresses are changed, and {@code nsenter} takes the place of SSH. */
final class AnsibleExample {
    static final String DOMAIN = "example.com";
    static final int TASK_FAILED = 2;
    static final Path SOURCE = Path.of("src/dist/conf/examples/ansible");

    private static final Pattern CHANGED = Pattern.compile("ok=\\d+ +changed=(\\d+)");

    private final Path directory;
    private final SystemdMachines machines;

    AnsibleExample(Path directory, Namespaces network, SystemdMachines machines)
            throws IOException, InterruptedException {
        this.directory = directory;
        this.machines = machines;
        Shell.run("cp", "-r", SOURCE.toString(), directory.toString());
        for (int node : SystemdMachines.ALL) {
            replace("inventory.ini", "10.0.0.1" + node, network.address(node) + " ansible_ssh_executable=" + ssh(node));
        }
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        for (String name : List.of("cluster", "admin", "cb1", "cb2", "backup")) {
            Files.writeString(secrets.resolve(name), UUID.randomUUID() + "\n");
        }
    }

    String secret(String name) throws IOException {
        return Files.readString(directory.resolve("secrets").resolve(name)).strip();
    }

    /** Takes the playbook and the template from the example of a release. */
    void usePlaybookOf(Path example) throws IOException {
        for (String file : List.of("playbook.yml", "trestle.conf.j2")) {
            Files.copy(example.resolve(file), directory.resolve(file), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    void replace(String file, String text, String replacement) throws IOException {
        Path path = directory.resolve(file);
        String content = Files.readString(path);
        assertTrue(content.contains(text), content);
        Files.writeString(path, content.replace(text, replacement));
    }

    /** Runs the playbook, which must succeed, and returns for each machine whether it reports a change. */
    List<Boolean> run(Path debian, String... options) throws IOException, InterruptedException {
        return changedMachines(runExpecting(0, debian, options));
    }

    static List<Boolean> changedMachines(String output) {
        return CHANGED.matcher(output)
                .results()
                .map(count -> !count.group(1).equals("0"))
                .toList();
    }

    /** Runs the playbook, which must end with this exit status, and returns its output. */
    String runExpecting(int exit, Path debian, String... options) throws IOException, InterruptedException {
        for (int node : SystemdMachines.ALL) {
            // The last argument of ssh is the command, and its status 255 means that it could not connect.
            Files.writeString(
                    ssh(node),
                    machines.exists(node)
                            ? "#!/bin/sh\nshift $(($# - 1))\nexec " + String.join(" ", machines.shell(node))
                                    + " \"$1\"\n"
                            : "#!/bin/sh\nexit 255\n");
            Files.setPosixFilePermissions(ssh(node), PosixFilePermissions.fromString("rwx------"));
        }
        long start = System.nanoTime();
        List<String> command = new ArrayList<>(List.of(
                "env",
                "-C",
                directory.toString(),
                "LC_ALL=C.UTF-8",
                "ANSIBLE_HOME=" + directory.resolve(".ansible"),
                "ANSIBLE_PIPELINING=true",
                "ANSIBLE_SSH_TRANSFER_METHOD=piped",
                "ansible-playbook",
                "--user=root",
                "--inventory=inventory.ini",
                "--extra-vars=trestle_package=" + debian.toAbsolutePath(),
                "playbook.yml"));
        command.addAll(List.of(options));
        Shell.Result result = Shell.tryRun(command.toArray(String[]::new));
        System.out.println(
                result.text() + "measured: the playbook took " + (System.nanoTime() - start) / 1_000_000_000 + " s");
        assertEquals(exit, result.exit(), result.text());
        return result.text();
    }

    private Path ssh(int node) {
        return directory.resolve("ssh-node" + node);
    }
}
