// Runs one command of Java's admin client for each line of input, and prints one line: the result,
// or the name of the exception. FILE has the client's properties.
//
//   FILE create OWNER [RENEWER...]    prints ID HMAC EXPIRY_MS
//   FILE renew HMAC PERIOD_MS         prints EXPIRY_MS
//   FILE expire HMAC PERIOD_MS        prints EXPIRY_MS
//   FILE describe                     prints ID=OWNER,REQUESTER,EXPIRY_MS for each token
//   FILE allow USER OPERATION OWNER   adds an ACL on that owner
//   FILE offsets TOPIC                prints the end offsets of partitions 0 and 1

import java.io.FileReader;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Scanner;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.utils.internals.SecurityUtils;

public final class Tokens {
  private static String create(Admin admin, List<String> words) throws Exception {
    List<KafkaPrincipal> named = words.stream().map(SecurityUtils::parseKafkaPrincipal).toList();
    var options = new CreateDelegationTokenOptions();
    options.owner(named.get(0)).renewers(named.subList(1, named.size()));
    DelegationToken token = admin.createDelegationToken(options).delegationToken().get();
    return token.tokenInfo().tokenId() + " " + token.hmacAsBase64String() + " "
        + token.tokenInfo().expiryTimestamp();
  }

  private static String describe(Admin admin) throws Exception {
    List<DelegationToken> tokens = admin.describeDelegationToken().delegationTokens().get();
    return tokens.stream()
        .map(DelegationToken::tokenInfo)
        .map(info
            -> String.format("%s=%s,%s,%d", info.tokenId(), info.owner(), info.tokenRequester(),
                info.expiryTimestamp()))
        .collect(Collectors.joining(" "));
  }

  private static String allow(Admin admin, List<String> words) throws Exception {
    var owner = new ResourcePattern(ResourceType.USER, words.get(2), PatternType.LITERAL);
    var entry = new AccessControlEntry(
        words.get(0), "*", AclOperation.valueOf(words.get(1)), AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(owner, entry))).all().get();
    return "allowed";
  }

  private static String offsets(Admin admin, String topic) throws Exception {
    TopicPartition first = new TopicPartition(topic, 0), second = new TopicPartition(topic, 1);
    var asked = Map.of(first, OffsetSpec.latest(), second, OffsetSpec.latest());
    var found = admin.listOffsets(asked).all().get();
    return found.get(first).offset() + " " + found.get(second).offset();
  }

  private static Object changeExpiry(Admin admin, String verb, List<String> words)
      throws Exception {
    byte[] hmac = Base64.getDecoder().decode(words.get(0));
    long period = Long.parseLong(words.get(1));
    if (verb.equals("renew")) {
      var options = new RenewDelegationTokenOptions().renewTimePeriodMs(period);
      return admin.renewDelegationToken(hmac, options).expiryTimestamp().get();
    }
    var options = new ExpireDelegationTokenOptions().expiryTimePeriodMs(period);
    return admin.expireDelegationToken(hmac, options).expiryTimestamp().get();
  }

  private static Object run(String file, String verb, List<String> words) throws Exception {
    Properties config = new Properties();
    try (var reader = new FileReader(file)) {
      config.load(reader);
    }
    try (Admin admin = Admin.create(config)) {
      if (verb.equals("create"))
        return create(admin, words);
      if (verb.equals("describe"))
        return describe(admin);
      if (verb.equals("allow"))
        return allow(admin, words);
      if (verb.equals("offsets"))
        return offsets(admin, words.get(0));
      return changeExpiry(admin, verb, words);
    } catch (ExecutionException error) {
      return error.getCause().getClass().getSimpleName();
    }
  }

  public static void main(String[] unused) throws Exception {
    for (Scanner input = new Scanner(System.in); input.hasNextLine();) {
      List<String> words = List.of(input.nextLine().split("\t"));
      System.out.println(run(words.get(0), words.get(1), words.subList(2, words.size())));
    }
  }
}
