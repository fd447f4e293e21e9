package org.trestle.deploy.load;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;

/** The agent names private methods of the JDK, so this verifies that it notices each kind of blocking call on this Java. */
@Tag("system")
@Tag("selection")
final class BlockingCallAgentTest {
    static final class Calls {
        public static void main(String[] unused) throws Exception {
            elsewhere();
            EventLoop loop = new DefaultEventLoop();
            loop.submit(Calls::prints).get();
            loop.submit(Calls::waits).get();
            loop.submit(Calls::checksAFile).get();
            loop.submit(Calls::resolves).get();
            System.exit(0);
        }

        private static void elsewhere() {
            System.out.println("main");
        }

        private static void prints() {
            System.out.println("loop");
        }

        private static boolean waits() throws InterruptedException {
            return new CountDownLatch(1).await(50, TimeUnit.MILLISECONDS);
        }

        private static boolean checksAFile() {
            return Files.exists(Path.of("/"));
        }

        private static InetAddress resolves() throws Exception {
            return InetAddress.getByName("localhost");
        }
    }

    @Test
    void eachKindOfCallIsRecordedOnlyOnAnEventLoop(@TempDir Path directory) throws Exception {
        Path report = directory.resolve("report");
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of((NodeProcess.CHEAP_JAVA + " " + BlockingCallAgent.javaOptions(report)).split(" ")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Calls.class.getName()));
        Shell.run(command.toArray(String[]::new));
        String stacks = Files.readString(report);
        for (String method : List.of("prints", "waits", "checksAFile", "resolves")) {
            assertTrue(stacks.contains("Calls." + method), method + " is missing in " + stacks);
        }
        assertFalse(stacks.contains("Calls.elsewhere"), stacks);
    }
}
