import com.hivemq.embedded.EmbeddedExtension;
import com.hivemq.embedded.EmbeddedHiveMQ;
import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.auth.SimpleAuthenticator;
import com.hivemq.extension.sdk.api.auth.parameter.TopicPermission.MqttActivity;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.extension.sdk.api.services.builder.Builders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** HiveMQ CE in the given folder, whose file "permissions" has lines of the form USER ACTIVITY FILTER. */
public class Broker implements ExtensionMain {
  private static List<String> permissions;

  public static void main(String[] arguments) throws Exception {
    Path folder = Path.of(arguments[0]);
    permissions = Files.readAllLines(folder.resolve("permissions"));
    EmbeddedExtension logins = EmbeddedExtension.builder()
        .withId("logins").withName("logins").withVersion("1")
        .withExtensionMain(new Broker()).build();
    EmbeddedHiveMQ.builder()
        .withConfigurationFolder(folder).withDataFolder(folder).withExtensionsFolder(folder)
        .withEmbeddedExtension(logins).build().start().join();
    System.out.println("plexo may connect");
  }

  public void extensionStart(ExtensionStartInput start, ExtensionStartOutput started) {
    SimpleAuthenticator authenticator = (input, output) -> {
      String user = input.getConnectPacket().getUserName().orElse("");
      for (String line : permissions) {
        String[] words = line.split(" ");
        if (!words[0].equals(user)) continue;
        output.getDefaultPermissions().add(Builders.topicPermission()
            .activity(MqttActivity.valueOf(words[1])).topicFilter(words[2]).build());
      }
      output.authenticateSuccessfully();
    };
    Services.securityRegistry().setAuthenticatorProvider(input -> authenticator);
  }

  public void extensionStop(ExtensionStopInput stop, ExtensionStopOutput stopped) {}
}
