package app;

import henge.BlockingBucketOf;
import henge.Codec;
import henge.HengeClient;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A service of Spring Boot, which closes its client as it ends. */
@SpringBootApplication
public class Boot {
  record Greeting(String text) {}

  public static void main(String[] arguments) {
    SpringApplication.run(Boot.class, arguments).close();
  }

  @Bean
  HengeClient henge(@Value("${endpoints}") String endpoints) {
    return HengeClient.builder(endpoints).build();
  }

  @Bean
  CommandLineRunner greet(HengeClient henge) {
    return arguments -> {
      BlockingBucketOf<Greeting> greetings = henge.bucket("default").blocking().as(Codec.json(Greeting.class));
      greetings.put("boot", new Greeting("hello, world"));
      System.out.println(greetings.get("boot").value().orElseThrow().text());
    };
  }
}
