package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;

import io.scrimplb.testing.Prerequisite;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.logging.Level;
import org.awaitility.Awaitility;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/** Chromium without a window. What it shows changes at any time, so everything waits until it is there. */
public final class Browser implements AutoCloseable {
    private static final Duration LOOK = Duration.ofMillis(100);
    private static final Path PICTURES = Path.of("target", "console");

    private final ChromeDriver driver;

    private final Duration patience;

    private Browser(ChromeDriver driver, Duration patience) {
        this.patience = patience;
        this.driver = driver;
    }

    /** Without Chromium the test is skipped, but never in a build that counts. */
    public static Browser start() {
        return start(PATIENCE);
    }

    /** The same with another limit for each wait, and more arguments for Chromium. */
    public static Browser start(Duration patience, String... arguments) {
        return start(patience, Map.of(), arguments);
    }

    /** Starts Chromium with additional environment variables. */
    public static Browser start(Duration patience, Map<String, String> environment, String... arguments) {
        File chromium = new File("/usr/bin/chromium");
        File chromedriver = new File("/usr/bin/chromedriver");
        if (!chromium.canExecute() || !chromedriver.canExecute()) {
            String reason = "the browser is missing: apt-get install chromium chromium-driver";
            return Prerequisite.missing(reason);
        }
        ChromeOptions options = new ChromeOptions();
        options.setBinary(chromium);
        options.addArguments(
                "--headless=new",
                "--disable-gpu",
                "--disable-dev-shm-usage",
                "--disable-extensions",
                "--disable-background-networking",
                "--force-prefers-reduced-motion",
                "--window-size=1280,1000");
        options.addArguments(arguments);
        options.setScriptTimeout(patience);
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox");
        }
        ChromeDriverService service = new ChromeDriverService.Builder()
                .usingDriverExecutable(chromedriver)
                .usingAnyFreePort()
                .withEnvironment(environment)
                .withTimeout(patience)
                .build();
        return new Browser(new ChromeDriver(service, options), patience);
    }

    public void open(String url) {
        driver.get(url);
    }

    /** Clicks an element once it is there and can be clicked. */
    public void click(String css) {
        until("click " + css, patience, () -> {
            find(css).click();
            return true;
        });
    }

    void doubleClick(String css) {
        until("double-click " + css, patience, () -> {
            new Actions(driver).doubleClick(find(css)).perform();
            return true;
        });
    }

    /** Clicks the first visible button whose text or label begins with this. If a dialog is open, only its buttons count. */
    public void press(String text) {
        until("press " + text, patience, () -> {
            for (WebElement button : buttonsWith(text)) {
                String label = button.getDomAttribute("aria-label");
                if (button.isDisplayed()
                        && button.isEnabled()
                        && (button.getText().startsWith(text) || (label != null && label.startsWith(text)))) {
                    button.click();
                    return true;
                }
            }
            return false;
        });
    }

    /** One question to the browser. Asking about each button of the page takes it much longer. */
    @SuppressWarnings("unchecked")
    private List<WebElement> buttonsWith(String text) {
        return (List<WebElement>) driver.executeScript(
                "return [...document.querySelectorAll('dialog[open]').length ? document.querySelectorAll('dialog[open] button')"
                        + " : document.querySelectorAll('button, a.button, .tools a')]"
                        + ".filter(one => `${one.innerText} ${one.ariaLabel}`.includes(arguments[0]))",
                text);
    }

    public void type(String css, String text) {
        until("type into " + css, patience, () -> {
            WebElement field = find(css);
            // clear() causes no event, so a page that keeps the value itself would bring the old one back.
            field.sendKeys(Keys.chord(Keys.CONTROL, "a"), text);
            return true;
        });
    }

    /** Chooses a file for an input, which may be hidden. */
    public void choose(String css, Path file) {
        until("choose a file in " + css, patience, () -> {
            find(css).sendKeys(file.toString());
            return true;
        });
    }

    /** Presses keys, whatever has the focus. */
    void keys(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /** Presses Tab until something with this text or label has the focus. */
    void tabTo(String text) {
        for (int i = 0; i < 60; i++) {
            keys(Keys.TAB);
            Object focus = run("const e = document.activeElement; return (e.ariaLabel || e.innerText || '').trim()");
            if (String.valueOf(focus).startsWith(text)) {
                return;
            }
        }
        throw new AssertionError("the keyboard does not reach " + text);
    }

    /** Returns a property of an element's bounding rectangle. */
    long pixels(String css, String property) {
        return (Long) run(
                "return Math.round(document.querySelector('%s').getBoundingClientRect().%s)".formatted(css, property));
    }

    private WebElement find(String css) {
        return driver.findElement(By.cssSelector(css));
    }

    /** The visible text of an element; empty if it is not there. */
    public String text(String css) {
        List<WebElement> found = driver.findElements(By.cssSelector(css));
        return found.isEmpty() ? "" : found.get(0).getText();
    }

    public void awaitText(String css, String part) {
        try {
            until(css + " shows " + part, patience, () -> text(css).contains(part));
        } catch (RuntimeException late) {
            throw new AssertionError(css + " shows \"" + text(css) + "\" instead of " + part, late);
        }
    }

    /** Waits until no line of an element is this text. */
    public void awaitNoLine(String css, String line) {
        until(
                css + " no longer shows " + line,
                patience,
                () -> text(css).lines().noneMatch(line::equals));
    }

    /** The result of a script that returns something. */
    public Object run(String script) {
        return driver.executeScript(script);
    }

    /** Returns the errors that pages have logged since the last call, including resources that failed to load. */
    public List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .filter(entry -> entry.getLevel().equals(Level.SEVERE))
                .map(LogEntry::getMessage)
                .toList();
    }

    /** As on another device. */
    public void size(int width, int height, boolean mobile) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", mobile ? 2 : 1, "mobile", mobile));
    }

    /** As with the setting of the system. */
    public void preferColours(String scheme) {
        driver.executeCdpCommand(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    }

    /** What axe-core rates as serious or critical on the present page, a line each. */
    public List<?> barriers() throws IOException {
        if (run("return window.axe ? true : null") == null) {
            try (InputStream script = Browser.class.getResourceAsStream("/axe.min.js")) {
                run(new String(Objects.requireNonNull(script).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return (List<?>) run("""
                return axe.run({ resultTypes: ['violations'], preload: false }).then(({ violations }) => violations
                  .filter(one => one.impact === 'serious' || one.impact === 'critical')
                  .flatMap(one => one.nodes.map(node => `${one.id}: ${node.html}`)));""");
    }

    /** Keeps a picture with the build. */
    public void picture(String name) throws IOException {
        Files.createDirectories(PICTURES);
        Files.write(PICTURES.resolve(name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
    }

    interface Condition {
        boolean holds();
    }

    /** Elements vanish while one looks at them; then the next look counts. */
    static void until(String description, Condition condition) {
        until(description, PATIENCE, condition);
    }

    private static void until(String description, Duration patience, Condition condition) {
        Awaitility.await(description)
                .pollDelay(Duration.ZERO)
                .pollInterval(LOOK)
                .atMost(patience)
                .ignoreExceptionsInstanceOf(WebDriverException.class)
                .until(condition::holds);
    }

    @Override
    public void close() {
        driver.quit();
    }
}
