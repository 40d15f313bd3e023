// The librdkafka client of versus_kafka.py: load create|delete|produce|consume KEY=VALUE...
// Keys with a dot are settings of librdkafka. When the client is ready, it prints the leader's port and waits for a
// line. Then it runs the load, and prints its figures as JSON.
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define MUST(what)                                       \
  if (!(what)) {                                         \
    fprintf(stderr, "load: %s fails. %s\n", #what, why); \
    exit(1);                                             \
  }

static char **words, why[512], names[16][200];
static int topic_count, partitions, all;
static volatile int is_timed;
static long acked, size, first_offsets[4096];
static volatile long followed;
static double last_ack, gap;
static volatile int is_over;
static rd_kafka_topic_t* topics[16];
static struct Times {
  float* ms;
  long n;
} acks, seen;

static const char* text(const char* key, const char* otherwise) {
  for (char** w = words; *w; ++w)
    if (!strncmp(*w, key, strlen(key)) && (*w)[strlen(key)] == '=') return *w + strlen(key) + 1;
  return otherwise;
}

static double number(const char* key) { return atof(text(key, "0")); }

static double clock_s(clockid_t id) {
  struct timespec t;
  clock_gettime(id, &t);
  return t.tv_sec + t.tv_nsec / 1e9;
}

static double now(void) { return clock_s(CLOCK_MONOTONIC); }

static void note(struct Times* t, double s) {
  if (t->n < 1 << 22) t->ms[t->n++] = s * 1e3;
}

static int less(const void* a, const void* b) {
  return (*(float*)a > *(float*)b) - (*(float*)a < *(float*)b);
}

static void print_times(const char* name, struct Times* t) {
  if (!t->n) return;
  qsort(t->ms, t->n, sizeof(float), less);
  printf("\"%sp50_ms\":%f,\"%sp99_ms\":%f,\"%sp99.9_ms\":%f,", name, t->ms[t->n / 2], name,
         t->ms[t->n * 99 / 100], name, t->ms[t->n * 999 / 1000]);
}

static void on_ack(rd_kafka_t* kafka, const rd_kafka_message_t* m, void* unused) {
  if (m->err) {
    fprintf(stderr, "load: %s\n", rd_kafka_err2str(m->err));
    exit(1);
  }
  ++acked;
  if (m->_private && (uintptr_t)m->_private <= all) first_offsets[(uintptr_t)m->_private - 1] = m->offset;
  if (!is_timed) return;
  double t = now();
  note(&acks, t - (uintptr_t)m->_private / 1e6);
  if (t - last_ack > gap) gap = t - last_ack;
  last_ack = t;
}

static rd_kafka_t* client(rd_kafka_type_t type) {
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
#define SET(key, value) MUST(!rd_kafka_conf_set(conf, key, value, why, sizeof why))
  SET("bootstrap.servers", text("servers", ""));
  SET("log_level", "2");
  if (type == RD_KAFKA_CONSUMER) {
    // By default a consumer whose queue was full pauses for a second.
    SET("fetch.queue.backoff.ms", "5");
  } else {
    SET("enable.idempotence", "true");
    SET("message.timeout.ms", "90000");
    SET("allow.auto.create.topics", "false");
    rd_kafka_conf_set_dr_msg_cb(conf, on_ack);
    for (char** w = words; *w; ++w) {
      char* key = strndup(*w, strcspn(*w, "="));
      if (strchr(key, '.')) SET(key, text(key, ""));
    }
  }
  rd_kafka_t* kafka = rd_kafka_new(type, conf, why, sizeof why);
  MUST(kafka);
  return kafka;
}

static void open_topics(rd_kafka_t* kafka, rd_kafka_topic_t** to) {
  for (int i = 0; i < topic_count; ++i) to[i] = rd_kafka_topic_new(kafka, names[i], NULL);
}

static void send_one(rd_kafka_t* kafka, long n, char* bytes, int flags, double due) {
  while (rd_kafka_produce(topics[n % all / partitions], n % partitions, flags, bytes, size, NULL, 0,
                          (void*)(uintptr_t)(due * 1e6))) {
    MUST(rd_kafka_last_error() == RD_KAFKA_RESP_ERR__QUEUE_FULL);
    rd_kafka_poll(kafka, 10);
  }
}

// Returns the port of the first partition's leader, once all partitions have one.
static int await_leaders(rd_kafka_t* kafka) {
  int port = 0;
  for (int i = 0, tries = 0; i < topic_count; usleep(20000 * (i < topic_count && !port))) {
    const struct rd_kafka_metadata* m;
    MUST(++tries < 3000);
    port = 0;
    if (rd_kafka_metadata(kafka, 0, topics[i], &m, 5000)) continue;
    int led = 0;
    for (int p = 0; p < m->topics->partition_cnt; ++p) led += m->topics->partitions[p].leader >= 0;
    for (int b = 0; led == partitions && b < m->broker_cnt; ++b)
      if (m->brokers[b].id == m->topics->partitions->leader) port = m->brokers[b].port;
    rd_kafka_metadata_destroy(m);
    i += port != 0;
  }
  return port;
}

static int write_to_each(rd_kafka_t* kafka) {
  static char zeros[4096];
  open_topics(kafka, topics);
  int port = await_leaders(kafka);
  for (int i = 0; i < all; ++i) send_one(kafka, i, zeros, 0, (i + 1.5) / 1e6);
  MUST(!rd_kafka_flush(kafka, 90000));
  acked = 0;
  return port;
}

static double begun, cpu_before;
static void begin(int port) {
  printf("%d\n", port);
  fflush(stdout);
  MUST(getchar() != EOF);
  begun = last_ack = now(), cpu_before = clock_s(CLOCK_PROCESS_CPUTIME_ID);
}

static void end(long n) {
  double took = now() - begun, cpu = clock_s(CLOCK_PROCESS_CPUTIME_ID) - cpu_before;
  printf("{");
  print_times("", &acks);
  print_times("e2e_", &seen);
  if (is_timed) printf("\"pause_ms\":%f,", gap * 1e3);
  printf("\"messages\":%ld,\"seconds\":%f,\"client_cpu_s\":%f}\n", n, took, cpu);
  fflush(stdout);
  _exit(0);
}

static void administer(int creates) {
  rd_kafka_t* kafka = client(RD_KAFKA_PRODUCER);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(kafka);
  rd_kafka_NewTopic_t* made[16];
  rd_kafka_DeleteTopic_t* gone[16];
  for (int i = 0; i < topic_count; ++i) {
    made[i] = rd_kafka_NewTopic_new(names[i], partitions, 3, why, sizeof why),
    gone[i] = rd_kafka_DeleteTopic_new(names[i]);
    if (i == 0 && number("retain")) {
      rd_kafka_NewTopic_set_config(made[i], "retention.bytes", text("retain", ""));
      rd_kafka_NewTopic_set_config(made[i], "segment.bytes", "50000000");
    }
    if (number("sync")) rd_kafka_NewTopic_set_config(made[i], "flush.messages", "1");
  }
  begin(0);
  if (creates)
    rd_kafka_CreateTopics(kafka, made, topic_count, NULL, queue);
  else
    rd_kafka_DeleteTopics(kafka, gone, topic_count, NULL, queue);
  rd_kafka_event_t* e = rd_kafka_queue_poll(queue, 90000);
  MUST(e && !rd_kafka_event_error(e));
  if (creates) write_to_each(kafka);
  end(all);
}

static rd_kafka_topic_t* read_topics[16];
static rd_kafka_queue_t* open_consumer(void) {
  rd_kafka_t* kafka = client(RD_KAFKA_CONSUMER);
  open_topics(kafka, read_topics);
  for (int i = 0; i < topic_count; ++i) {
    const struct rd_kafka_metadata* m;
    MUST(!rd_kafka_metadata(kafka, 0, read_topics[i], &m, 30000));
  }
  return rd_kafka_queue_new(kafka);
}

static void start_reading(rd_kafka_queue_t* queue, int from, int to) {
  for (int i = from; i < to; ++i)
    MUST(!rd_kafka_consume_start_queue(read_topics[i / partitions], i % partitions, first_offsets[i], queue));
}

static void* follow(void* queue) {
  while (!is_over) {
    rd_kafka_message_t* m = rd_kafka_consume_queue(queue, 100);
    double due = 0;
    if (is_timed && m && !m->err) memcpy(&due, m->payload, sizeof due);
    if (due > 0) note(&seen, now() - due);
    followed += m && !m->err;
    if (m) rd_kafka_message_destroy(m);
  }
  return NULL;
}

static long consumed;
static void on_message(rd_kafka_message_t* m, void* unused) { consumed += !m->err; }

// Reads `count` messages of all partitions, or all messages of the one partition `only`.
static void consume(void) {
  rd_kafka_queue_t* queue = open_consumer();
  int64_t first, count = number("count");
  int only = atoi(text("only", "-1"));
  if (only >= 0)
    MUST(!rd_kafka_query_watermark_offsets(client(RD_KAFKA_CONSUMER), names[0], only, &first, &count, 30000));
  begin(0);
  start_reading(queue, only < 0 ? 0 : only, only < 0 ? all : only + 1);
  while (consumed < count) {
    rd_kafka_consume_callback_queue(queue, 100, on_message, NULL);
    MUST(now() < begun + 90);
  }
  end(consumed);
}

// Returns the partition of the nth message, counted through the topics. One message in `every` goes to the second topic.
static long partition_of(long n, long every) {
  if (!every) return n % all;
  return n % every ? (n - n / every) % partitions : partitions + n / every % partitions;
}

// Partitions take turns, as with keys. The rate 0 sends as fast as possible, and -1 one message at a time.
static void produce(void) {
  static char lines[1 << 23];
  FILE* file = fopen(text("lines", ""), "r");
  MUST(file);
  long kinds = fread(lines, 1, sizeof lines, file) / (size + 1), n = 0, every = number("second_topic_every");
  double rate = number("rate"), seconds = number("seconds");
  rd_kafka_t* kafka = client(RD_KAFKA_PRODUCER);
  int port = write_to_each(kafka), follows = number("follow"), outlasts = number("outlast");
  pthread_t follower;
  if (follows) {
    rd_kafka_queue_t* queue = open_consumer();
    start_reading(queue, 0, all);
    pthread_create(&follower, NULL, follow, queue);
    for (int i = 0; followed < all; usleep(10000)) MUST(++i < 6000);
    usleep(600000);
  }
  is_timed = rate != 0;
  begin(port);
  for (double t; (t = now()) < begun + seconds || (outlasts && t > last_ack + 0.1);) {
    if (rate == 0) {
      for (int i = 0; i < 256; ++i, ++n)
        send_one(kafka, partition_of(n, every), lines + n % kinds * (size + 1), 0, 0);
      rd_kafka_poll(kafka, 0);
    } else if (rate < 0) {
      send_one(kafka, n, lines + n % kinds * (size + 1), 0, t);
      for (++n; acked < n;) rd_kafka_poll(kafka, 1000);
    } else {
      for (double due; (due = begun + n / rate) <= t; ++n)
        send_one(kafka, n, memcpy(lines + n % kinds * (size + 1), &due, sizeof due), RD_KAFKA_MSG_F_COPY,
                 due);
      rd_kafka_poll(kafka, 0);
      usleep(100);
    }
  }
  MUST(!rd_kafka_flush(kafka, 90000) && acked == n);
  for (int i = 0; follows && i < 20000 && followed < all + n; ++i) usleep(1000);
  if (follows) {
    is_over = 1;
    pthread_join(follower, NULL);
    MUST(followed == all + n);
  }
  end(n);
}

int main(int count, char** args) {
  words = args + 2;
  acks.ms = malloc(4 << 22), seen.ms = malloc(4 << 22);
  topic_count = number("topics"), partitions = number("partitions"), all = topic_count * partitions,
  size = atol(text("size", "100"));
  for (int i = 0; i < topic_count; ++i) snprintf(names[i], sizeof names[i], "%s-%d", text("topic", ""), i);
  if (!strcmp(args[1], "produce")) produce();
  if (!strcmp(args[1], "consume")) consume();
  administer(!strcmp(args[1], "create"));
}
