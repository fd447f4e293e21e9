package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/** A copy of the shipped Ansible example. Only its addresses are changed, and {@code nsenter} takes the place of SSH. */
final class AnsibleExample {
    static final String DOMAIN = "example.com";

    private static final Pattern CHANGED = Pattern.compile("ok=\\d+ +changed=(\\d+)");

    private final Path directory;
    private final SystemdMachines machines;

    AnsibleExample(Path directory, Namespaces network, SystemdMachines machines)
            throws IOException, InterruptedException {
        this.directory = directory;
        this.machines = machines;
        Shell.run("cp", "-r", "src/dist/conf/examples/ansible", directory.toString());
        for (int node : SystemdMachines.ALL) {
            replace("inventory.ini", "10.0.0.1" + node, network.address(node) + " ansible_ssh_executable=" + ssh(node));
        }
        Path secrets = Files.createDirectory(directory.resolve("secrets"));
        for (String name : List.of("cluster", "admin", "cb1", "cb2")) {
            Files.writeString(secrets.resolve(name), UUID.randomUUID() + "\n");
        }
    }

    String secret(String name) throws IOException {
        return Files.readString(directory.resolve("secrets").resolve(name)).strip();
    }

    private void replace(String file, String text, String replacement) throws IOException {
        Path path = directory.resolve(file);
        Files.writeString(path, Files.readString(path).replace(text, replacement));
    }

    /** Runs the playbook, which must succeed, and returns for each machine whether it reports a change. */
    List<Boolean> run(Path debian) throws IOException, InterruptedException {
        for (int node : SystemdMachines.ALL) {
            // The last argument of ssh is the command.
            Files.writeString(
                    ssh(node),
                    "#!/bin/sh\nshift $(($# - 1))\nexec " + String.join(" ", machines.shell(node)) + " \"$1\"\n");
            Files.setPosixFilePermissions(ssh(node), PosixFilePermissions.fromString("rwx------"));
        }
        long start = System.nanoTime();
        Shell.Result result = Shell.tryRun(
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
                "playbook.yml");
        System.out.println(
                result.text() + "measured: the playbook took " + (System.nanoTime() - start) / 1_000_000_000 + " s");
        assertEquals(0, result.exit(), result.text());
        return CHANGED.matcher(result.text())
                .results()
                .map(count -> !count.group(1).equals("0"))
                .toList();
    }

    private Path ssh(int node) {
        return directory.resolve("ssh-node" + node);
    }
}
