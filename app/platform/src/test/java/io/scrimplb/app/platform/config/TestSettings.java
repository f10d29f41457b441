package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberDocument;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the settings of applications that tests build in code. */
public final class TestSettings {
    private TestSettings() {}

    /** Returns the settings in a JSON object, or none for null. Fails if they are invalid. */
    public static SettingsLayer of(@Nullable String json) {
        if (json == null) {
            return SettingsLayer.NONE;
        }
        ProblemList problems = new ProblemList();
        Values values = SettingsSchema.read(
                (Mapping) DocumentParser.unlimited("settings", problems)
                        .parse(json, false)
                        .orElseThrow(),
                problems);
        if (!problems.isEmpty()) {
            throw new IllegalArgumentException(problems.list().toString());
        }
        return SettingsSchema.toLayer(values);
    }

    /** Returns an application with the settings in a JSON object. */
    public static Application application(String name, @Nullable String json) {
        return Application.named(name).withSettings(of(json));
    }

    /** Returns settings as they are announced. */
    public static String text(SettingsLayer settings) {
        return ConfigJson.toJson(settings.written()).toString();
    }

    /** Returns why a load balancer refuses an application that a member announces with the settings in a JSON object. */
    public static List<String> refusals(String json) {
        String valid = AnnouncementCodec.encode(
                        new Announcement(1, null, List.of(Application.named("a").withPort(80))))
                .text();
        String text = valid.replace("{\"name\"", json.substring(0, json.length() - 1) + ",\"name\"");
        return AnnouncementCodec.decode(new MemberDocument(1, text), Claims.UNLIMITED)
                .refusals();
    }
}
