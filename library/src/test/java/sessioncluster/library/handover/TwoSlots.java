package sessioncluster.library.handover;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.catalina.LifecycleException;
import sessioncluster.library.hooks.App;
import sessioncluster.library.support.TextFiles;

/** Two Tomcats with the same page, and the kit's orders to them. */
public final class TwoSlots implements AutoCloseable {

    public final App old;
    public final App next;

    private final Path folder;
    private final App.Page page;
    private final List<App> running = new ArrayList<>();
    private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private String handover = "shared";

    public TwoSlots(Path folder, App.Page page) throws Exception {
        this.folder = folder;
        this.page = page;
        old = start("old");
        next = start("next");
    }

    public App start(String id) throws IOException, LifecycleException {
        App app = new App(Files.createTempDirectory(folder, id)).serving(page);
        app.variables.put("SLOT_ID", id);
        app.variables.put("SLOT_HANDOVER", folder.resolve("order").toString());
        app.variables.put("SLOT_SHARED", folder.toString());
        running.add(app);
        return app.startWithLibrary();
    }

    public void stop(App app) throws LifecycleException {
        running.remove(app);
        app.close();
    }

    public void beginAnotherHandover() throws IOException {
        Files.delete(folder.resolve("order"));
        handover += "-again";
    }

    /** Returns the answers without their first lines. */
    public String order(String phase) throws Exception {
        return order(phase, "next old");
    }

    public String order(String phase, String slots) throws Exception {
        TextFiles.replace(folder.resolve("order"), phase + " " + handover + " " + slots + "\n");
        String head = phase + " " + handover + "\n";
        StringBuilder answers = new StringBuilder();
        for (App app : running) {
            Path answer = Path.of(app.variables.get("SLOT_REPORT") + ".handover");
            App.await(() -> Files.exists(answer) && Files.readString(answer).startsWith(head));
            answers.append(Files.readString(answer).substring(head.length()));
        }
        return answers.toString();
    }

    /** Returns why the sessions stay, if they do. */
    public String share() throws Exception {
        for (String phase : List.of("copy", "rehearse", "share")) {
            String reason = order(phase);
            if (!reason.isEmpty()) {
                return reason;
            }
        }
        return "";
    }

    CompletableFuture<String> send(App app, String path, String session, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(app.url() + path)).header("Cookie", "JSESSIONID=" + session);
        return send(headers.length == 0 ? request : request.headers(headers)).thenApply(HttpResponse::body);
    }

    CompletableFuture<HttpResponse<String>> send(HttpRequest.Builder request) {
        return client.sendAsync(request.timeout(Duration.ofSeconds(30)).build(), HttpResponse.BodyHandlers.ofString());
    }

    public String get(App app, String path, String session) {
        return send(app, path, session).join();
    }

    @Override
    public void close() throws LifecycleException {
        for (App app : running) {
            app.close();
        }
    }
}
