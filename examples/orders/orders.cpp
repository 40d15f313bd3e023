// A web service that logs its orders.
//   example-orders 8080
//   curl -X PUT -d 'two pizzas' http://127.0.0.1:8080/orders/17
#include <httplib.h>

#include <bellwether/client.hpp>
#include <iostream>
#include <string>

int main(int argc, char** argv) try {
  // The members come from BELLWETHER_CLUSTERIP. All threads of the server share this client.
  bellwether::Client cluster;

  httplib::Server server;
  server.set_payload_max_length(65'536);
  server.Put(R"(/orders/(\d{1,18}))", [&](const httplib::Request& request, httplib::Response& response) {
    const std::string number = request.matches[1];
    // The client repeats an append by itself. The name is for the customer, who may send the order again.
    const auto stored =
        cluster.try_append("orders", "order " + number + ": " + request.body, {.once = number});
    if (stored) {
      std::cout << "took order " + number + "\n" << std::flush;
      response.set_content("Thank you.\n", "text/plain");
    } else if (stored.error().kind() == bellwether::ClientError::Kind::refused) {
      std::cerr << stored.error().what() << '\n';
      response.status = 422;
      response.set_content("The order was refused. Has another one its number?\n", "text/plain");
    } else {
      std::cerr << stored.error().what() << '\n';
      response.status = 503;
      response.set_content("Please send the order again.\n", "text/plain");
    }
  });

  if (!server.bind_to_port("127.0.0.1", argc > 1 ? std::stoi(argv[1]) : 8080)) {
    std::cerr << "The port is taken.\n";
    return 1;
  }
  std::cout << "listens" << std::endl;
  server.listen_after_bind();
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
