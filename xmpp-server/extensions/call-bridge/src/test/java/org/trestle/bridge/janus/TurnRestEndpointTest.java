package org.trestle.bridge.janus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class TurnRestEndpointTest {
    @Test
    void answersOnlyForAPreparedConnection() throws Exception {
        JanusCallFixture call = new JanusCallFixture();
        call.services = "<service type='turn' host='10.0.0.1' port='3478' username='u' password='p'/>";
        call.relays.prepare("known").toCompletableFuture().join();
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try {
            String url = TurnRestEndpoint.listen(group.next(), call.relays);
            assertEquals(
                    call.relays.answer("known"),
                    get(url + "?service=turn&username=known").body());
            assertEquals(404, get(url + "?service=turn&username=other").statusCode());
            assertEquals(404, get(url).statusCode());
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private static HttpResponse<String> get(String url) throws Exception {
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
    }
}
