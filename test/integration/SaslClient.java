import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** Writes to the node that each line of the input names, all in one session, and prints the outcome. */
public class SaslClient {
    public static void main(String[] arguments) throws Exception {
        ZooKeeper zk = new ZooKeeper(arguments[0], 40000, event -> { });
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String path; (path = input.readLine()) != null;) {
            System.out.println(write(zk, path));
        }
    }

    static KeeperException.Code write(ZooKeeper zk, String path) throws InterruptedException {
        for (int attempt = 1;; attempt++) {
            try {
                zk.setData(path, new byte[0], -1);
                return KeeperException.Code.OK;
            } catch (KeeperException failure) {
                if (failure.code() != KeeperException.Code.CONNECTIONLOSS || attempt == 60) {
                    return failure.code();
                }
            }
        }
    }
}
